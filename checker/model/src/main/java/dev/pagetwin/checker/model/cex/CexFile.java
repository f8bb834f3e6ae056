package dev.pagetwin.checker.model.cex;

public record CexFile(String name, String text, Counterexample counterexample) {}
