package dev.pagetwin.spec.syscall;

/** What the executor can run. None of this is a rule of Linux. The limits of single calls are in {@link Rule#limit}. */
public final class Limits {
    /** With 64K pages, more would reach the executor's own code. */
    private static final int MAX_LOW_PAGES = 32;

    private static final int MIN_ORIGIN = 31;

    private Limits() {}

    /** Whether a program can have this setup. With any other, no call is defined. */
    public static boolean consistent(Call setup) {
        boolean needsUnchecked = setup.has(Arg.HANDLER) || setup.has(Arg.POOL) || setup.is(Arg.FILE, "text");
        boolean needsMemfd = setup.has(Arg.HUGETLB) || setup.has(Arg.ORIGIN) || setup.has(Arg.SEALED);
        boolean fitsLow = setup.get(Arg.PAGES) <= MAX_LOW_PAGES && !setup.has(Arg.BELOW) && !setup.has(Arg.HUGETLB);
        return (!needsUnchecked || setup.has(Arg.UNCHECKED))
                && (!needsMemfd || !setup.has(Arg.FILE))
                && (!setup.has(Arg.LOW) || fitsLow)
                && (!setup.has(Arg.ORIGIN) || setup.get(Arg.ORIGIN) >= MIN_ORIGIN);
    }

    /** Whether the caller exists, and the arguments are within their bounds. */
    static boolean fits(Memory memory, Call call) {
        for (Arg arg : call.type().args()) {
            if (call.get(arg) < arg.min() || call.get(arg) > arg.max()) {
                return false;
            }
        }
        if (call.tagsAddress() && !(memory.unchecked() && call.type().passesAddress())) {
            return false;
        }
        if (call.has(Arg.TO_TAG) && !call.type().takes(Arg.TO)) {
            return false;
        }
        return memory.alive(call.mm())
                && !(call.has(Arg.WIDE) && (memory.setup().has(Arg.LOW) || call.has(Arg.POPULATE)))
                && Math.max(call.range().end(), call.destination().end()) <= memory.pages()
                && call.get(Arg.SHRINK) < call.len()
                && call.get(Arg.OFF) + call.len() <= memory.pages()
                && call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES;
    }

    /** Whether a call may be made although the specification does not define it. */
    static boolean allowUndefined(Memory memory, Call call) {
        return memory.unchecked() && fits(memory, call) && !call.type().has(CallFlag.ALWAYS_CHECKED);
    }

    /** Whether the executor can run the setup, and the race or SIGKILL of a step. */
    static boolean allow(Memory memory, Step step) {
        Call first = step.first();
        if (!consistent(memory.setup()) || first.has(Arg.KILL) && (step.race() || !killable(memory, first.type()))) {
            return false;
        }
        // The executor has one address tag for all threads.
        if ((step.race() || first.has(Arg.KILL)) && step.calls().stream().anyMatch(Call::tagsAddress)) {
            return false;
        }
        // Another call could take away the reason for an error.
        if ((step.race() || first.has(Arg.KILL)) && step.calls().stream().anyMatch(call -> call.has(Arg.ERROR))) {
            return false;
        }
        return step.calls().stream()
                .skip(1)
                .allMatch(call -> call.mm() == step.calls().get(1).mm()
                        && memory.alive(call.mm())
                        && !call.has(Arg.RACE)
                        && !call.has(Arg.KILL)
                        && mayRace(first.type(), call.type()));
    }

    /** A killed call reports nothing, so it must be one that other processes cannot notice. */
    private static boolean killable(Memory memory, CallType type) {
        return !type.has(CallFlag.UNKILLABLE)
                && (type.has(CallFlag.KILLABLE) || type.invisible() || memory.unchecked());
    }

    private static boolean mayRace(CallType first, CallType second) {
        return second != CallType.EXIT
                && !first.has(CallFlag.NO_RACE)
                && !second.has(CallFlag.NO_RACE)
                && !(first == second && first.has(CallFlag.NOT_REENTRANT))
                && CallFlag.EXCLUSIVE.stream().noneMatch(flag -> first.has(flag) && second.has(flag));
    }
}
