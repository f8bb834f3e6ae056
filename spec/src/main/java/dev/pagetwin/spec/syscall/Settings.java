package dev.pagetwin.spec.syscall;

/** Which arguments of {@link CallType#SETUP} go together. */
public final class Settings {
    /** With 64K pages, more would reach the executor's own code. */
    private static final int MAX_LOW_PAGES = 32;

    private static final int MIN_ORIGIN = 31;

    private Settings() {}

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
}
