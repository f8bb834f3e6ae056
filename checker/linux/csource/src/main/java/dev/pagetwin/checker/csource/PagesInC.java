package dev.pagetwin.checker.csource;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.MonotonicNonNull;

/** Runs the user's C for the tags of resident pages, with the reference implementation's tag store for swap. */
final class PagesInC extends MteSwapTags {
    private final SourceCompiler compiler;
    private @MonotonicNonNull TagCalls calls;

    PagesInC(SourceCompiler compiler) {
        this.compiler = compiler;
    }

    private TagCalls calls() {
        TagCalls tagCalls = calls;
        if (tagCalls == null) {
            tagCalls = new TagCalls(compiler, env());
            calls = tagCalls;
        }
        return tagCalls;
    }

    @Override
    public void copyHighpage(@PfnNo int to, @PfnNo int from) {
        if (!calls().copyHighpageIfDefined(to, from)) {
            super.copyHighpage(to, from);
        }
    }

    @Override
    public void setPte(int mm, @VpnNo int va, long newPte) {
        if (!calls().syncTagsIfDefined(mm, va, newPte)) {
            super.setPte(mm, va, newPte);
        }
    }
}
