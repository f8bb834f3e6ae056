package dev.pagetwin.checker.cli;

import dev.pagetwin.impl.arch.mte.MteSaveAtUnmap;

/** A correct user's design that saves tags at unmap. */
public final class OwnDesign extends MteSaveAtUnmap {}
