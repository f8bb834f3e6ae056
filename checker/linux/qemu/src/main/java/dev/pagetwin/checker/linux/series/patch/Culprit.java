package dev.pagetwin.checker.linux.series.patch;

/** The patch that introduces a failure, or the best guess at it; {@code index} counts from 0. */
public record Culprit(int index, String text) {}
