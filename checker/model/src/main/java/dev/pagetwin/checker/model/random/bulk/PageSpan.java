package dev.pagetwin.checker.model.random.bulk;

import dev.pagetwin.spec.state.MmId;
import java.util.ArrayList;
import java.util.List;

/** A range of {@code len} virtual pages from {@code va}, in address space {@code mm}. */
record PageSpan(int mm, int va, int len) {
    /** The spans that a shrinker should try in place of this one, shortest first. */
    List<PageSpan> shorter() {
        List<PageSpan> spans = new ArrayList<>();
        for (int cut = len / 2; cut > 0; cut /= 2) {
            spans.add(new PageSpan(mm, va, len - cut));
            spans.add(new PageSpan(mm, va + cut, len - cut));
        }
        return spans;
    }

    @Override
    public String toString() {
        return "mm=" + MmId.of(mm).symbol() + " va=" + va + " len=" + len;
    }
}
