"""Code rules: classes and methods that a submission must not use."""
