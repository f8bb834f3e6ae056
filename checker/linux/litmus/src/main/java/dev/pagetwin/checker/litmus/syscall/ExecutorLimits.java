package dev.pagetwin.checker.litmus.syscall;

import static dev.pagetwin.checker.litmus.syscall.CallType.*;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the executor can run a test program's settings, and the arguments of its calls. The executor is the
 * program that makes the calls on a real kernel. These restrictions are its own, and do not come from Linux.
 *
 * <p>The settings are the arguments of the program's first line, {@code setup}. Normally a program may make a call only
 * if the call is <em>defined</em>, which means that the specification predicts what it does. The setting
 * {@code unchecked=yes} allows most undefined calls too.
 *
 * <p>{@link RaceLimits} has the restrictions on races, and {@link Rule#specificationCovers} those on a single type of
 * call.
 */
public final class ExecutorLimits {
    /**
     * With {@code low=yes}, the pages under test start at address 0, and there may be at most this many. More pages of
     * 64K would reach the executor's own code.
     */
    private static final int MAX_LOW_PAGES = 32;

    /** The least value of {@code origin=}. With {@code origin=N}, the file's pages under test lie around byte 2^N. */
    private static final int MIN_ORIGIN = 31;

    /**
     * Calls that must be defined even with {@code unchecked=yes}. The calls in
     * {@link RaceLimits#NEVER_RACED_OR_KILLED} must be defined too.
     */
    private static final Set<CallType> ONLY_WHERE_DEFINED = EnumSet.of(SETUP, DMA, FORK, SPLIT);

    private ExecutorLimits() {}

    /** Whether the settings go together. If they do not, the program can make no call. */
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
        // The program's file is a memfd, unless file= chooses a file on disk.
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

    /** Whether the calling process exists, and the arguments are within their bounds. */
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
        // to-tag= puts a tag on the destination address, to=, so the call must have a destination.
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
