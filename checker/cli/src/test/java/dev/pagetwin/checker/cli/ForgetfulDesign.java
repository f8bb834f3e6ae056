package dev.pagetwin.checker.cli;

import dev.pagetwin.impl.arch.mte.MteSwapTags;

/** A user's design that forgets to restore tags. */
public final class ForgetfulDesign extends MteSwapTags {
    @Override
    public void swapRestore(int slot, int pfn) {}
}
