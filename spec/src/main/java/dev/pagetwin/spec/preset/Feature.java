package dev.pagetwin.spec.preset;

/**
 * A piece of memory management that generated presets combine with others.
 *
 * @param name such as {@code swapoff}
 */
public record Feature(String name, String about, String needs) {}
