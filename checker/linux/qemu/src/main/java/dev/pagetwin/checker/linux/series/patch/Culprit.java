package dev.pagetwin.checker.linux.series.patch;

/** The first failing patch; {@code index} counts from 0. */
public record Culprit(int index, String text) {}
