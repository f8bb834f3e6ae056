package dev.pagetwin.impl.mm;

import dev.pagetwin.impl.Geometry;

/** Checks the raw fields of {@link Calls}: each must be in range, and 0 if the kind of call does not use it. */
final class CallSelfCheck {
    private CallSelfCheck() {}

    static String malformed(Calls calls, int mm, Geometry geometry) {
        if (!isIndex(calls.kind[mm], Calls.CALL_KINDS.length) || !isIndex(calls.reason[mm], Calls.ZAP_REASONS.length)) {
            return "the call is of no known kind";
        }
        if (!argumentsAreInRange(calls, mm, geometry)) {
            return "the call has an out-of-range argument";
        }
        if (!calls.is(mm, CallKind.MOVING) && hasMremapField(calls, mm)) {
            return "the call has a field of an mremap";
        }
        return unusedFieldsAreZero(calls, mm) ? "" : "the call has a field that its kind does not use";
    }

    private static boolean argumentsAreInRange(Calls calls, int mm, Geometry geometry) {
        int pagesPerMm = geometry.vas();
        // The limit is exclusive. lenOrTries holds the failed attempts to reserve tag storage, or else the length of an
        // mremap, which may be the whole address space.
        int lenOrTriesLimit = calls.is(mm, CallKind.RESERVING) ? Calls.MAX_TRIES : pagesPerMm + 1;
        // The flag is a boolean, except that an mprotect has a third value.
        boolean isFlagValid = calls.flag[mm] == 0 || calls.flag[mm] == 1 || calls.sawUntagged(mm);
        return isIndex(calls.va[mm], pagesPerMm)
                && isIndexOrNone(calls.lastOrNext[mm], pagesPerMm)
                && isIndex(calls.child[mm], geometry.mms())
                && isFlagValid
                && isIndex(calls.sourceOrBlock[mm], geometry.frames())
                && isIndexOrNone(calls.page[mm], geometry.frames())
                && isIndex(calls.slot[mm], geometry.slots())
                && isIndex(calls.to[mm], pagesPerMm)
                && isIndex(calls.lenOrTries[mm], lenOrTriesLimit)
                && isIndex(calls.size[mm], pagesPerMm + 1);
    }

    private static boolean hasMremapField(Calls calls, int mm) {
        boolean hasLength = !calls.is(mm, CallKind.RESERVING) && calls.lenOrTries[mm] != 0;
        // Only an mremap may have NO_VPN, which is negative, in lastOrNext.
        return calls.lastOrNext[mm] < 0 || calls.to[mm] != 0 || hasLength || calls.size[mm] != 0;
    }

    private static boolean unusedFieldsAreZero(Calls calls, int mm) {
        boolean noVa = calls.va[mm] == 0;
        boolean noLast = calls.lastOrNext[mm] == 0;
        boolean noReason = calls.reason[mm] == 0;
        boolean noChild = calls.child[mm] == 0;
        boolean noFlag = calls.flag[mm] == 0;
        boolean noSource = calls.sourceOrBlock[mm] == 0;
        boolean noSlot = calls.slot[mm] == 0;
        boolean noPagesOrSlot = noSource && calls.page[mm] == 0 && noSlot;
        boolean holdsPage = calls.page[mm] >= 0;
        return switch (calls.kind(mm)) {
            case NONE -> noVa && noLast && noReason && noChild && noFlag && noPagesOrSlot;
            case ZAPPING -> noChild && noFlag && noPagesOrSlot;
            case FORKING -> noLast && noReason && noFlag && noPagesOrSlot;
            case PROTECTING, MOVING -> noReason && noChild && noPagesOrSlot;
            case COPYING, RESERVING -> noLast && noReason && noChild && noSlot && holdsPage;
            case COLLAPSING -> noReason && noChild && noSource && noSlot && holdsPage;
            case SWAPPING_IN -> noLast && noReason && noChild && noSource;
            case INSTALLING -> noLast && noReason && noChild && noFlag && noSource && holdsPage;
            case POKING -> noVa && noLast && noReason && noChild && noFlag && noSlot && noSource && holdsPage;
        };
    }

    private static boolean isIndex(int value, int count) {
        return value >= 0 && value < count;
    }

    private static boolean isIndexOrNone(int value, int count) {
        return value == -1 || isIndex(value, count);
    }
}
