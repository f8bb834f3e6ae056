package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.spec.memory.LinuxErrors.Oddity;

/** An address or a length of a system call, for any size of page. */
record Bytes(int pages, int rest) {
    /** A whole granule, and no whole page of any size. */
    private static final int MISALIGNMENT = 2048;

    static Bytes start(OnRange call) {
        return new Bytes(call.range().page(), call.range().oddity() == Oddity.MISALIGNED ? MISALIGNMENT : 0);
    }

    /** To resize in place, it is the start. */
    static Bytes target(Mremap call) {
        return call.to() == call.range().page()
                ? start(call)
                : new Bytes(call.to(), call.range().oddity() == Oddity.MISALIGNED_TARGET ? MISALIGNMENT : 0);
    }

    static Bytes length(OnRange call) {
        int pages = call.range().pages();
        return switch (call.range().oddity()) {
            case FIRST_BYTE -> new Bytes(pages - 1, 1);
            case LAST_BYTE -> new Bytes(pages, -1);
            case EMPTY -> new Bytes(0, 0);
            default -> new Bytes(pages, 0);
        };
    }

    static Bytes newLength(Mremap call) {
        return switch (call.range().oddity()) {
            case FIRST_BYTE -> new Bytes(call.newPages(), -1);
            case LAST_BYTE -> new Bytes(call.newPages() - 1, 1);
            case EMPTY_TARGET -> new Bytes(0, 0);
            default -> new Bytes(call.newPages(), 0);
        };
    }

    int in(int pageSize) {
        return pages * pageSize + rest;
    }

    String asAddress() {
        return "page(" + pages + ")" + plusRest();
    }

    String asLength() {
        if (pages == 0) {
            return String.valueOf(rest);
        }
        return (pages == 1 ? "PAGE" : pages + " * PAGE") + plusRest();
    }

    private String plusRest() {
        if (rest == 0) {
            return "";
        }
        return (rest > 0 ? " + " : " - ") + Math.abs(rest);
    }
}
