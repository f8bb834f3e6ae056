package dev.pagetwin.checker.litmus.syscall;

/** {@code len} pages of process {@code mm}, from page {@code va} on. */
public record Range(int mm, int va, int len) {
    public int end() {
        return va + len;
    }

    public Range page(int i) {
        return new Range(mm, va + i, 1);
    }

    public boolean overlaps(Range other) {
        return mm == other.mm && va < other.end() && other.va < end();
    }
}
