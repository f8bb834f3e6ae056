package dev.pagetwin.checker.model.random;

/** Selects every nth run of a series. For example, {@code lastOfEvery(5)} selects the runs 4, 9, 14 and so on. */
record EveryNth(int n, int firstSelected) {
    static EveryNth firstOfEvery(int n) {
        return new EveryNth(n, /* firstSelected= */ 0);
    }

    static EveryNth lastOfEvery(int n) {
        return new EveryNth(n, /* firstSelected= */ n - 1);
    }

    boolean selects(long index) {
        return index % n == firstSelected;
    }

    long selectedBefore(long index) {
        long inCompleteGroups = index / n;
        return index % n > firstSelected ? inCompleteGroups + 1 : inCompleteGroups;
    }

    long othersBefore(long index) {
        return index - selectedBefore(index);
    }
}
