package dev.pagetwin.checker.litmus.syscall;

import static dev.pagetwin.checker.litmus.syscall.CallType.*;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The restrictions on which settings of a test program go together, and on the arguments of all calls. They come
 * from the executor, the program that makes a test's calls on a real kernel, and are no rules of Linux.
 *
 * <p>{@link RaceLimits} has the restrictions on races, and {@link Rule#limit} those on a single type of call.
 */
public final class ExecutorLimits {
    /** The most pages of a test range at address 0. With 64K pages, more would reach the executor's own code. */
    private static final int MAX_LOW_PAGES = 32;

    /** The least value of {@code origin=}, which is the base-2 logarithm of a file offset. */
    private static final int MIN_ORIGIN = 31;

    /**
     * Even with {@code unchecked=yes}, a program makes these calls only where the specification defines them.
     * The same holds for {@link RaceLimits#NEVER_RACED_OR_KILLED}.
     */
    private static final Set<CallType> ONLY_WHERE_DEFINED = EnumSet.of(SETUP, DMA, FORK, SPLIT);

    private ExecutorLimits() {}

    /** Whether the settings of a setup go together. If they do not, no call is defined. */
    public static boolean isConsistentSetup(Call setup) {
        return describeSetupConflict(setup) == null;
    }

    /** Says why no program can have these settings; null if they go together. */
    public static @Nullable String describeSetupConflict(Call setup) {
        if (!setup.has(Arg.UNCHECKED)) {
            for (Arg arg : List.of(Arg.HANDLER, Arg.POOL)) {
                if (setup.has(arg)) {
                    return settingText(setup, arg) + " needs unchecked=yes";
                }
            }
            if (setup.is(Arg.FILE, "text")) {
                return "file=text needs unchecked=yes";
            }
        }
        if (setup.has(Arg.ORIGIN) && setup.get(Arg.ORIGIN) < MIN_ORIGIN) {
            return settingText(setup, Arg.ORIGIN) + " is too small; write " + MIN_ORIGIN + " or more";
        }
        if (setup.has(Arg.LOW) && setup.get(Arg.PAGES) > MAX_LOW_PAGES) {
            return "low=yes has room for " + MAX_LOW_PAGES + " pages, and the test has " + setup.get(Arg.PAGES);
        }
        List<Arg> needingMemfd = List.of(Arg.HUGETLB, Arg.ORIGIN, Arg.SEALED);
        String clashWithFile = firstClash(setup, Arg.FILE, needingMemfd);
        return clashWithFile != null ? clashWithFile : firstClash(setup, Arg.LOW, List.of(Arg.BELOW, Arg.HUGETLB));
    }

    /**
     * The message for the first of the {@code excluded} settings that is used together with {@code setting}, or null.
     */
    private static @Nullable String firstClash(Call setup, Arg setting, List<Arg> excluded) {
        for (Arg other : excluded) {
            if (setup.has(setting) && setup.has(other)) {
                return settingText(setup, setting) + " does not go with " + settingText(setup, other)
                        + "; remove one of them";
            }
        }
        return null;
    }

    private static String settingText(Call setup, Arg arg) {
        return arg.text() + "=" + setup.valueText(arg);
    }

    /** Whether the caller exists, and the arguments are within their bounds. */
    static boolean hasValidArguments(Memory memory, Call call) {
        for (Arg arg : call.type().args()) {
            if (call.get(arg) < arg.min() || call.get(arg) > arg.max()) {
                return false;
            }
        }
        // A tag on an address is allowed only in an unchecked program, and only if the call passes an address.
        if (call.tagsAddress() && !(memory.isUnchecked() && call.type().passesAddress())) {
            return false;
        }
        if (call.has(Arg.TO_TAG) && !call.type().takes(Arg.TO)) {
            return false;
        }
        // A wide mapping is 4 GiB long. It does not fit at address 0, and is too large to populate.
        if (call.has(Arg.WIDE) && (memory.setup().has(Arg.LOW) || call.has(Arg.POPULATE))) {
            return false;
        }
        return memory.isAlive(call.mm())
                && call.pagesNeeded() <= memory.pages()
                && call.get(Arg.SHRINK) < call.len()
                && call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES;
    }

    /** Whether a call may be made although the specification does not say what it does in this state. */
    static boolean allowsUndefinedCall(Memory memory, Call call) {
        return memory.isUnchecked()
                && hasValidArguments(memory, call)
                && !RaceLimits.NEVER_RACED_OR_KILLED.contains(call.type())
                && !ONLY_WHERE_DEFINED.contains(call.type());
    }
}
