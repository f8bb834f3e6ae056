package dev.pagetwin.checker.linux.guest.setup;

import java.nio.file.Path;

/**
 * A bootable kernel.
 *
 * @param name such as {@code 6.12}
 * @param release its {@code uname -r}
 * @param image the uncompressed arm64 {@code Image}
 * @param modules the directory {@code lib/modules/RELEASE}, with uncompressed {@code .ko} files
 */
public record KernelImage(String name, String release, Path image, Path modules) {}
