package dev.pagetwin.checker.linux.guest.setup;

import java.nio.file.Path;

/** A bootable kernel. The user's own {@code image} may be gzipped, but the files below {@code modules} are not. */
public record KernelImage(String name, String release, Path image, Path modules) {}
