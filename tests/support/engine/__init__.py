"""Real and fake JDKs, compilers, JVMs and runners."""
