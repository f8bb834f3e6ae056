package dev.pagetwin.spec.preset;

/**
 * A piece of memory management that generated presets combine with others.
 *
 * @param name such as {@code swapoff}
 * @param about a one-line description
 * @param needs what the model must have for the feature to matter
 */
public record Feature(String name, String about, String needs) {}
