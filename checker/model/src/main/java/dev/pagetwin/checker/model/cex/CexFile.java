package dev.pagetwin.checker.model.cex;

/**
 * A counterexample and its source text.
 *
 * @param name the file name for messages
 * @param text the unmodified text
 * @param counterexample the parsed content
 */
public record CexFile(String name, String text, Counterexample counterexample) {}
