"""LTI 1.3: learning platforms launch exercises, and get the grades."""
