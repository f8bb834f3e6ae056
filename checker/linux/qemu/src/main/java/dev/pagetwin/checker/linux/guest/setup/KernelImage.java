package dev.pagetwin.checker.linux.guest.setup;

import java.nio.file.Path;

/**
 * A bootable kernel.
 *
 * @param name such as {@code 6.12}
 * @param release its {@code uname -r}
 * @param image the arm64 {@code Image}. The user's own may be gzipped
 * @param modules the directory below which the uncompressed {@code .ko} files are
 */
public record KernelImage(String name, String release, Path image, Path modules) {}
