package dev.pagetwin.checker.litmus.syscall;

import static dev.pagetwin.checker.litmus.syscall.CallType.*;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The executor's own restrictions, not Linux's, on a program's settings and arguments. {@link RaceLimits} has those on
 * races, and {@link Rule#specificationCovers} those on a single type of call.
 */
public final class ExecutorLimits {
    /** With {@code low=yes}, more pages of 64K would reach the executor's own code. */
    private static final int MAX_LOW_PAGES = 32;

    /** With {@code origin=N}, the file's pages under test lie around byte 2^N. */
    private static final int MIN_ORIGIN = 31;

    /** Calls that must be defined even with {@code unchecked=yes}, as must {@link RaceLimits#NEVER_RACED_OR_KILLED}. */
    private static final Set<CallType> ONLY_WHERE_DEFINED = EnumSet.of(SETUP, DMA, FORK, SPLIT);

    private ExecutorLimits() {}

    public static boolean isConsistentSetup(Call setup) {
        return describeSetupConflict(setup) == null;
    }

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
        // The program's file is a memfd, unless file= chooses a file on disk.
        List<Arg> needingMemfd = List.of(Arg.HUGETLB, Arg.ORIGIN, Arg.SEALED);
        String clashWithFile = firstClash(setup, Arg.FILE, needingMemfd);
        return clashWithFile != null ? clashWithFile : firstClash(setup, Arg.LOW, List.of(Arg.BELOW, Arg.HUGETLB));
    }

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

    static boolean hasValidArguments(Memory memory, Call call) {
        for (Arg arg : call.type().args()) {
            if (call.get(arg) < arg.min() || call.get(arg) > arg.max()) {
                return false;
            }
        }
        if (call.tagsAddress() && !(memory.isUnchecked() && call.type().passesAddress())) {
            return false;
        }
        if (call.has(Arg.TO_TAG) && !call.type().takes(Arg.TO)) {
            return false;
        }
        // A wide mapping is 4 GiB long: it does not fit at address 0, and is too large to populate.
        if (call.has(Arg.WIDE) && (memory.setup().has(Arg.LOW) || call.has(Arg.POPULATE))) {
            return false;
        }
        return memory.isAlive(call.mm())
                && call.pagesNeeded() <= memory.pages()
                && call.get(Arg.SHRINK) < call.len()
                && call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES;
    }

    static boolean allowsUndefinedCall(Memory memory, Call call) {
        return memory.isUnchecked()
                && hasValidArguments(memory, call)
                && !RaceLimits.NEVER_RACED_OR_KILLED.contains(call.type())
                && !ONLY_WHERE_DEFINED.contains(call.type());
    }
}
