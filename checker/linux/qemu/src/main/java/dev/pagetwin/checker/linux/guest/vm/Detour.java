package dev.pagetwin.checker.linux.guest.vm;

import java.util.EnumSet;
import java.util.Set;

/** A way in which the executor has deviated from one plain system call, so that a report can say what happened. */
public enum Detour {
    NOT_PREPARED("not made, and the error is that of its preparation"),
    NOT_MADE("not made, and the result is pagetwin's own"),
    UNPINNED_FIRST("the earlier pin was dropped first"),
    TOUCHED_FIRST("the process accessed the page first"),
    MOVED_TWICE("the ranges overlap, so it was made as two moves, by way of a free address"),
    MOVED_IN_PARTS("refused as a whole, and then made in parts"),
    SCANNED_IN_PARTS("made as several scans"),
    PART_OF_RANGE("made only on the start of its range"),
    SAMPLED("made only on 32 pages, spread over its range"),
    REPEATED("failed by fail-nth and repeated, so the result is the second"),
    SOURCE_UNMAPPED("its source was unmapped after the injected failure"),
    RECLAIMED_LESS("ran out of pages or time, which counts as 0"),
    RECLAIMED_AGAIN("repeated, to age the active list"),
    ERROR_IGNORED("an error counts as success"),
    SHORT_COUNT("did only a part, which counts as 0"),
    PARTLY_FILLED("did only a part, and the result is the number of pages done"),
    PAGE_DECLINED("the result leaves out the error of a page"),
    ACCESS_ERROR("signal=error stands for the error of a system call"),
    NOT_LOGGED("signal=error stands for a write that the dirty log lacks"),
    POISONED_DATA("the data of a poisoned page was replaced"),
    SIGNAL_IGNORED("a SIGBUS for a poisoned page was ignored"),
    HANDLER_GAVE_UP("the userfaultfd handler gave up, and unregistered pages"),
    SETTING_KEPT("a setting stayed as --set or the kernel's config has it"),
    SWITCH_MISSING("a folio size was left out, since the kernel has no switch for it");

    private final String text;

    Detour(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** Decodes the field {@code detours} of {@code struct result}. */
    static Set<Detour> inMask(int mask) {
        Set<Detour> detours = EnumSet.noneOf(Detour.class);
        for (int rest = mask; rest != 0; rest &= rest - 1) {
            detours.add(values()[Integer.numberOfTrailingZeros(rest)]);
        }
        return detours;
    }
}
