package dev.pagetwin.checker.litmus.syscall;

import static dev.pagetwin.checker.litmus.syscall.CallType.*;

import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The restrictions of the executor, the program that makes a test's calls on a real kernel: which settings go together,
 * and which calls may race or be killed. None of this is a rule of Linux. The restrictions of single calls are in
 * {@link Rule#limit}.
 *
 * <p>A call is <em>defined</em> if the specification says what it does in the current state. An <em>unchecked</em>
 * program may also make most undefined calls. A <em>step</em> is one call together with any calls that race with it in
 * a second thread. A call is <em>killed</em> if its process gets SIGKILL during it.
 *
 * <p>The <em>setup</em> is a program's line of settings. {@code call.has(arg)} is true if an argument differs from its
 * default.
 */
public final class Limits {
    /** The most pages of a test range at address 0. With 64K pages, more would reach the executor's own code. */
    private static final int MAX_LOW_PAGES = 32;

    /** The least value of {@code origin=}, which is the base-2 logarithm of a file offset. */
    private static final int MIN_ORIGIN = 31;

    /**
     * Calls that never take part in a race and are never killed. Even an unchecked program makes them only where they
     * are defined.
     */
    private static final Set<CallType> UNDISTURBED = EnumSet.of(
            COREDUMP,
            PTRACE_PEEK_RANGE,
            PTRACE_POKE_RANGE,
            GUEST_PEEK_RANGE,
            GUEST_POKE_RANGE,
            MUNMAP_ALL,
            MTE_STATE,
            MTE_ACCESS,
            MTE_POINTER,
            GUEST_REFUSAL,
            MTE_REFUSAL,
            HIBERNATE);

    /** Calls besides {@link #UNDISTURBED} that even an unchecked program makes only where they are defined. */
    private static final Set<CallType> ALWAYS_CHECKED = EnumSet.of(SETUP, DMA, FORK, SPLIT);

    /** Calls besides {@link #UNDISTURBED} that are never raced. */
    private static final Set<CallType> NO_RACE = EnumSet.of(GUEST_POKE, UFFD_PROTECTED);

    /**
     * Calls besides {@link #UNDISTURBED} that are never killed: they would leave a helper process or a setting behind,
     * or lose their result.
     */
    private static final Set<CallType> UNKILLABLE = EnumSet.of(
            PTRACE_PEEK,
            PTRACE_POKE,
            FORK,
            KSM,
            KSWAPD,
            DIRECT_RECLAIM,
            MEMORY_HOG,
            THP,
            ZSWAP,
            TUNE,
            FORK_IDLE,
            NUMA_SCAN);

    /**
     * Calls that may be killed, since no other process can notice how far they got. The same holds for every call that
     * is {@link CallType#invisible}.
     */
    private static final Set<CallType> KILLABLE =
            EnumSet.of(READ, PIN, MMAP, MUNMAP, MPROTECT, MREMAP, MLOCK, DONTNEED, FREE, GUARD_INSTALL, UFFD_MOVE);

    /** Calls that change a global setting, and so cannot race with themselves. */
    private static final Set<CallType> NOT_REENTRANT = EnumSet.of(SWAPOFF, THP, ZSWAP, NUMA_SCAN);

    /** Groups of calls that share a resource, so that no two of a group can race. */
    private static final List<Set<CallType>> SHARING_A_RESOURCE = List.of(
            // The io_uring.
            EnumSet.of(PIN, DMA, UNPIN),
            // The pipe.
            EnumSet.of(VMSPLICE, VMSPLICE_CLOSE),
            // ksmd.
            EnumSet.of(KSM, TUNE),
            // The watermarks.
            EnumSet.of(KSWAPD, DIRECT_RECLAIM, MEMORY_HOG),
            // The end of the file, which both move.
            EnumSet.of(TRUNCATE, FILE_WRITE),
            // The size of the file, which a pin relies on.
            EnumSet.of(PIN, TRUNCATE));

    private Limits() {}

    /** Whether the settings of a setup go together. If they do not, no call is defined. */
    public static boolean consistent(Call setup) {
        return conflict(setup) == null;
    }

    /** Says why no program can have this setup; null if it is {@link #consistent}. */
    public static @Nullable String conflict(Call setup) {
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
        // These three settings need the default file, a memfd. And low=yes excludes two other settings.
        String clashWithFile = firstClash(setup, Arg.FILE, List.of(Arg.HUGETLB, Arg.ORIGIN, Arg.SEALED));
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
        return arg.text() + "=" + setup.word(arg);
    }

    /** Whether the caller exists, and the arguments are within their bounds. */
    static boolean fits(Memory memory, Call call) {
        for (Arg arg : call.type().args()) {
            if (call.get(arg) < arg.min() || call.get(arg) > arg.max()) {
                return false;
            }
        }
        // A tag on an address is allowed only in an unchecked program, and only if the call passes an address.
        if (call.tagsAddress() && !(memory.unchecked() && call.type().passesAddress())) {
            return false;
        }
        if (call.has(Arg.TO_TAG) && !call.type().takes(Arg.TO)) {
            return false;
        }
        // A wide mapping is 4 GiB long. It does not fit at address 0, and is too large to populate.
        if (call.has(Arg.WIDE) && (memory.setup().has(Arg.LOW) || call.has(Arg.POPULATE))) {
            return false;
        }
        return memory.alive(call.mm())
                && call.pagesNeeded() <= memory.pages()
                && call.get(Arg.SHRINK) < call.len()
                && call.get(Arg.GRANULE) + call.get(Arg.GRANULES) <= Content.GRANULES;
    }

    /** Whether a call may be made although the specification does not define it. */
    static boolean allowUndefined(Memory memory, Call call) {
        return memory.unchecked()
                && fits(memory, call)
                && !UNDISTURBED.contains(call.type())
                && !ALWAYS_CHECKED.contains(call.type());
    }

    /**
     * Whether the executor can run a step under the program's setup. This matters for a step with a race or a SIGKILL.
     * A step cannot have both.
     */
    static boolean allow(Memory memory, Step step) {
        Call first = step.first();
        if (!consistent(memory.setup())) {
            return false;
        }
        if (first.has(Arg.KILL) && (step.race() || !killable(memory, first.type()))) {
            return false;
        }
        if (step.race() || first.has(Arg.KILL)) {
            for (Call call : step.calls()) {
                // A tagged address is not possible here, because the executor has one address tag for all threads. An
                // expected error is not possible either, because a racing call could remove its cause.
                if (call.tagsAddress() || call.has(Arg.ERROR)) {
                    return false;
                }
            }
        }
        List<Call> secondThread = step.calls().subList(1, step.calls().size());
        for (Call call : secondThread) {
            // All calls of the second thread must be in one live process, and must not race or be killed themselves.
            boolean isInThreadsProcess = call.mm() == secondThread.get(0).mm() && memory.alive(call.mm());
            boolean isInterrupted = call.has(Arg.RACE) || call.has(Arg.KILL);
            if (!isInThreadsProcess || isInterrupted || !mayRace(first.type(), call.type())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether a call may be killed. A killed call reports nothing, so the specification cannot know how far it got.
     * That is acceptable only if other processes cannot notice how far it got, or if the program is unchecked.
     */
    private static boolean killable(Memory memory, CallType type) {
        return !UNDISTURBED.contains(type)
                && !UNKILLABLE.contains(type)
                && (KILLABLE.contains(type) || type.invisible() || memory.unchecked());
    }

    /** Whether a call in the first thread can race with a call in the second thread. */
    private static boolean mayRace(CallType first, CallType second) {
        boolean bothNeedTheVcpu = first.byGuest() && second.byGuest();
        return second != EXIT
                && mayRace(first)
                && mayRace(second)
                && !(first == second && NOT_REENTRANT.contains(first))
                && !bothNeedTheVcpu
                && SHARING_A_RESOURCE.stream().noneMatch(group -> group.contains(first) && group.contains(second));
    }

    private static boolean mayRace(CallType type) {
        return !UNDISTURBED.contains(type) && !NO_RACE.contains(type);
    }
}
