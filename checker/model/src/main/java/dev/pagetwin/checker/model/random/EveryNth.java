package dev.pagetwin.checker.model.random;

/**
 * Selects every nth run of a numbered series, to give those runs a kind of their own. For example,
 * {@code lastOfEvery(5)} selects the runs 4, 9, 14 and so on. Before run 11 there are then 2 selected runs and 9
 * others.
 *
 * @param firstSelected the index of the first selected run, from 0 to {@code n - 1}
 */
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

    /** The number of selected runs before the run with this index. */
    long selectedBefore(long index) {
        long inCompleteGroups = index / n;
        return index % n > firstSelected ? inCompleteGroups + 1 : inCompleteGroups;
    }

    /** The number of runs before the run with this index that are not selected. */
    long othersBefore(long index) {
        return index - selectedBefore(index);
    }
}
