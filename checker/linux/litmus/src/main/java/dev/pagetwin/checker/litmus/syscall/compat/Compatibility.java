package dev.pagetwin.checker.litmus.syscall.compat;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.SyscallOracle;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.Violation.Kind;
import dev.pagetwin.checker.litmus.syscall.Violation.Mismatch;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that a patch does not break user space, by comparing a program's run on the patched kernel with its run on the
 * unpatched base.
 *
 * <p>A call that works on the base must not raise a signal, return an error, or read other data or tags. That also
 * holds for calls that the specification does not define. Nor may a call accept a tagged address that the base refuses.
 *
 * <p>Some differences are the kernel's free choice, such as whether a page of zeros is populated. This class and
 * {@link MemoryFailure} list every such exception. A {@link Mismatch} describes one difference. Here its
 * {@code found()} is the patched kernel's value, and its only "allowed" value is the base's. The value is a call's
 * result (negative for an errno), the ordinal of a {@link Fault}, a data byte or a tag, depending on the kind of the
 * mismatch.
 *
 * <p>The <i>specification</i> is pagetwin's description of what each call may do. A <i>tag</i> is an MTE memory tag,
 * and a <i>tagged address</i> has a tag in its top byte. A <i>userfault</i> is a page fault in a range that is
 * registered with userfaultfd. It raises SIGBUS, unless the program's setup asks for a <i>handler</i>, a thread that
 * resolves such faults. A <i>poisoned</i> frame is a physical page that was lost to an injected memory failure.
 */
public final class Compatibility {
    /**
     * The calls that the kernel may always decline, for example because a page has an extra reference, a lock is held,
     * or memory is short.
     */
    private static final Set<CallType> BEST_EFFORT = Set.of(
            CallType.COLLAPSE,
            CallType.SPLIT,
            CallType.SOFT_OFFLINE,
            CallType.KSWAPD,
            CallType.DIRECT_RECLAIM,
            CallType.MEMORY_HOG,
            CallType.ZRAM_WRITEBACK);

    private Compatibility() {}

    /**
     * The number of calls at the start of a program that can be compared. From the first race, SIGKILL or injected
     * failure on, two kernels may rightly differ. Under a memory cgroup limit, reclaim can strike at any time, so no
     * call can be compared.
     */
    public static int comparableCalls(Program program) {
        if (program.setup().has(Arg.LIMIT)) {
            return 0;
        }
        return (int) program.calls().stream()
                .takeWhile(call -> !call.has(Arg.RACE) && !call.has(Arg.KILL) && !call.has(Arg.FAIL_NTH))
                .count();
    }

    /**
     * Compares two runs of a program up to their first difference. If that difference is acceptable, the two kernels
     * are in different states, so later differences prove nothing. There is one exception: it is always a regression if
     * the patched kernel silently reads a poisoned frame whose loss the base reports.
     *
     * @param base what each completed call has observed on the base: its result, and the data and tags that it has
     *     read. Whatever a call does not read is 0
     * @return the regression, with its call counted from 0 and the base's value as the allowed one; or null
     */
    public static @Nullable Violation regression(Program program, List<Observation> base, List<Observation> patched) {
        int calls = Math.min(comparableCalls(program), Math.min(base.size(), patched.size()));
        Violation first = judgeFirstDifference(program, base, patched, calls);
        return first != null ? first : MemoryFailure.silentRead(program, base, patched, calls);
    }

    /** The value on the base, where the patched kernel has {@code difference.found()}. */
    private static long baseValue(Mismatch difference) {
        return difference.allowed().get(0);
    }

    /**
     * Finds the first difference in the first {@code calls} calls, and returns it as a violation. Returns null if the
     * difference is acceptable, or if the runs do not differ.
     */
    private static @Nullable Violation judgeFirstDifference(
            Program program, List<Observation> base, List<Observation> patched, int calls) {
        for (int i = 0; i < calls; i++) {
            Call call = program.calls().get(i);
            Mismatch difference =
                    mayReturnAnything(call) ? null : Observation.firstDifference(base.get(i), patched.get(i));
            if (difference == null) {
                continue;
            }
            if (dropsRefusal(call, difference)) {
                String refusal =
                        difference.kind() == Kind.WRONG_RESULT ? " with " + Errno.text(baseValue(difference)) : "";
                return new Violation(difference, "accepts a tagged address, which the base refuses" + refusal)
                        .inCall(i);
            }
            // Unlike other acceptable differences, a different count of pages does not end the comparison.
            if (differsOnlyInPageCount(call, difference)) {
                continue;
            }
            Program soFar = program.first(i + 1);
            boolean allowed;
            if (difference.kind() == Kind.WRONG_RESULT) {
                allowed = allowsResult(soFar, call, difference);
            } else {
                Observation.Access onBase = base.get(i).pages().get(difference.page());
                allowed = allowsAccess(soFar, patched, onBase, difference);
            }
            // It is also acceptable if the patched kernel only reports that a poisoned page is lost.
            if (allowed || MemoryFailure.isReportedLoss(soFar, call, difference)) {
                return null;
            }
            return new Violation(difference, message(call, difference)).inCall(i);
        }
        return null;
    }

    /** Whether the patched kernel has accepted a tagged address that the base has refused. */
    public static boolean dropsRefusal(Call call, Mismatch difference) {
        if (!call.tagsAddress()) {
            return false;
        }
        return switch (difference.kind()) {
            case WRONG_RESULT -> baseValue(difference) < 0 && difference.found() >= 0;
            // The faults differ and the patched kernel has none, so the base has faulted.
            case WRONG_FAULT -> difference.found() == Fault.NONE.ordinal();
            default -> false;
        };
    }

    /** Whether two results differ only in how many pages the kernel has chosen to move or to keep. */
    private static boolean differsOnlyInPageCount(Call call, Mismatch result) {
        if (result.found() < 0) {
            return false;
        }
        // INSPECT walks over a range, for example by reading pagemap, and returns a number of pages.
        boolean countsPages = call.type() == CallType.INSPECT && baseValue(result) >= 0;
        return call.type() == CallType.MIGRATE || (countsPages && !isShortRead(call, result));
    }

    /**
     * Whether a call reads pagemap. That file has an entry for every page, mapped or not, and the call returns their
     * number.
     */
    public static boolean readsPagemap(Call call) {
        return call.type() == CallType.INSPECT && call.is(Arg.WALK, "pagemap");
    }

    /** Whether a read of pagemap has returned fewer entries than on the base. */
    public static boolean isShortRead(Call call, Mismatch result) {
        return readsPagemap(call) && result.found() >= 0 && result.found() < baseValue(result);
    }

    /**
     * Whether a call's result is not compared at all. This holds for the best-effort calls, and for an INSPECT call
     * that walks a range with lseek or numa_maps, whose answers depend on which pages happen to be present.
     */
    private static boolean mayReturnAnything(Call call) {
        return BEST_EFFORT.contains(call.type()) || call.is(Arg.WALK, "lseek") || call.is(Arg.WALK, "numa_maps");
    }

    /**
     * Whether a different result is acceptable. There are three cases:
     *
     * <ul>
     *   <li>The call has failed on the base: any result is acceptable.
     *   <li>The call has succeeded on both kernels: any result is acceptable, except a short read of pagemap.
     *   <li>The call fails only on the patched kernel: the error must come from a free choice of the kernel. For
     *       example, userfaultfd returns EEXIST if the kernel has chosen to populate a page of zeros.
     * </ul>
     */
    private static boolean allowsResult(Program program, Call call, Mismatch result) {
        boolean isNewError = baseValue(result) >= 0 && result.found() < 0;
        if (!isNewError) {
            return !isShortRead(call, result);
        }
        List<String> acceptableErrors = switch (call.type()) {
            case UFFD_COPY, UFFD_ZERO, UFFD_POISON -> List.of("EEXIST", "EAGAIN");
            // A child process (mm is not 0) inherits its parent's registration, and gets EBUSY if it registers again.
            // The handler may have ended that registration after a fault, but which pages fault is the kernel's choice.
            case UFFD_REGISTER -> program.setup().has(Arg.HANDLER) && call.mm() != 0 ? List.of("EBUSY") : List.of();
            case UFFD_MOVE -> List.of("EEXIST", "EAGAIN", "EBUSY");
            case UFFD_CONTINUE -> List.of("EEXIST", "EAGAIN", "EFAULT");
            case HWPOISON -> List.of("EFAULT", "EBUSY", "EHWPOISON");
            // In these calls and in mlock the kernel accesses the pages itself. A userfault then becomes an error.
            case POPULATE_READ, POPULATE_WRITE, VMSPLICE, PIN, INSPECT ->
                mayUserfault(program, call.range()) ? List.of("EFAULT") : List.of();
            case MLOCK ->
                mayUserfault(program, call.range()) || MemoryFailure.isPoisoned(program, call.range())
                        ? List.of("ENOMEM")
                        : List.of();
            default -> List.of();
        };
        return acceptableErrors.contains(Errno.text(result.found()));
    }

    /**
     * Whether a different fault, data or tag in the program's last call is acceptable. It is if the access has failed
     * on the base, or if the specification allows the patched kernel's whole run. Where the specification cannot judge
     * the run, only {@link #dependsOnZeroPage} excuses the difference.
     */
    private static boolean allowsAccess(
            Program program, List<Observation> patched, Observation.Access onBase, Mismatch difference) {
        if (onBase.fault() != Fault.NONE) {
            return true;
        }
        // The specification has no userfault handler, and expects SIGBUS instead. So with a handler, two cases are
        // decided here: a difference that a page of zeros explains is acceptable, and any other difference in faults is
        // not. The specification judges the remaining differences in data and tags below.
        if (program.setup().has(Arg.HANDLER)) {
            boolean explainedByZeroPage = dependsOnZeroPage(program, onBase, difference);
            if (explainedByZeroPage || difference.kind() == Kind.WRONG_FAULT) {
                return explainedByZeroPage;
            }
        }
        // Replay the patched kernel's run on the specification. First turn off the settings that the specification does
        // not model: undefined calls (UNCHECKED), an unusual hugetlb pool, and the handler.
        Call checkedSetup =
                program.setup().with(Arg.UNCHECKED, false).with(Arg.POOL, 0).with(Arg.HANDLER, 0);
        SyscallOracle oracle = SyscallOracle.initial(checkedSetup);
        for (int i = 0; i < program.calls().size(); i++) {
            Step step = new Step(program.calls().get(i));
            // No prediction means that the specification does not define this call in this state.
            if (step.predict(oracle.memory()) == null) {
                return dependsOnZeroPage(program, onBase, difference);
            }
            try {
                oracle = oracle.after(step, List.of(patched.get(i)));
            } catch (Violation violation) {
                // If the specification rejects the last call, the difference is a regression. If it rejects an earlier
                // call, it cannot judge the last call.
                boolean isEarlierCall = i + 1 < program.calls().size();
                return isEarlierCall && dependsOnZeroPage(program, onBase, difference);
            }
        }
        return true;
    }

    /**
     * Whether one of two free choices explains the difference in the program's last call. A kernel may discard a page
     * after {@code MADV_FREE} or in a droppable mapping. A kernel may also populate a page with zeros where the other
     * kernel leaves the page unmapped.
     */
    private static boolean dependsOnZeroPage(Program program, Observation.Access onBase, Mismatch difference) {
        Call last = program.calls().get(program.calls().size() - 1);
        // A call without an address has no page to look at.
        if (!last.type().takes(Arg.VA)) {
            return false;
        }
        Range page = last.range().page(difference.page());
        boolean mayBeDiscarded =
                mayHaveAffected(program, page, call -> call.type() == CallType.FREE || call.is(Arg.MAP, "droppable"));
        if (difference.kind() != Kind.WRONG_FAULT) {
            List<Long> values = List.of(difference.found(), baseValue(difference));
            // The handler fills a missing page with the byte Content.COPIED.
            boolean readsHandlersData = program.setup().has(Arg.HANDLER) && values.contains((long) Content.COPIED);
            boolean readsZero = values.contains(0L);
            // If the page may be discarded, it suffices that one kernel reads zeros or the handler's byte, since the
            // other kernel may have kept any data. Otherwise one kernel must read zeros, and the other the handler's
            // byte.
            return mayBeDiscarded ? (readsHandlersData || readsZero) : (readsHandlersData && readsZero);
        }
        // The base has read the page, and the patched kernel has faulted. A userfault is acceptable if the kernel was
        // free to leave the page unmapped: the page may be discarded, holds only zeros, or is registered for minor
        // faults, which any unmapped page of the file raises.
        boolean mayBeMissing = mayBeDiscarded
                || onBase.content().equals(Content.ZERO)
                || mayHaveAffected(program, page, call -> call.is(Arg.MODE, "minor"));
        return switch (Fault.values()[(int) difference.found()]) {
            case SIGBUS ->
                mayBeMissing && mayUserfault(program, page) && !program.setup().has(Arg.HANDLER);
            // ERROR means that the kernel has made the access for the process, and returned an error instead of a
            // signal.
            case ERROR -> mayBeMissing && mayUserfault(program, page);
            // A discarded page has lost its tags.
            case TAG_CHECK -> mayBeDiscarded;
            case NONE, SIGSEGV -> false;
        };
    }

    /** Whether these pages may be registered with a userfaultfd. */
    private static boolean mayUserfault(Program program, Range pages) {
        return mayHaveAffected(program, pages, call -> call.type() == CallType.UFFD_REGISTER);
    }

    /**
     * Whether the program makes a call that matches {@code wanted} and may affect these pages. The call can be in any
     * process. The call also counts if it was made on other pages that later moved to this place, or whose VMA grew to
     * it.
     */
    static boolean mayHaveAffected(Program program, Range pages, Predicate<Call> wanted) {
        BitSet affected = new BitSet();
        for (Call call : program.calls()) {
            if (wanted.test(call)) {
                // A VMA that grows down may reach any lower page, and a WIDE mapping goes on for 4 GiB beyond the
                // call's range.
                int start = program.uses(Arg.GROWSDOWN) ? 0 : call.va();
                int end = call.has(Arg.WIDE) ? Arg.PAGES.max() : call.range().end();
                affected.set(start, end);
            } else if (call.type().takes(Arg.TO)
                    && !affected.get(call.va(), call.range().end()).isEmpty()) {
                // A call such as mremap carries affected pages to its destination.
                affected.set(call.get(Arg.TO), call.destination().end());
            }
        }
        return !affected.get(pages.va(), pages.end()).isEmpty();
    }

    /** Describes a regression for the report. */
    private static String message(Call call, Mismatch value) {
        if (isShortRead(call, value)) {
            return "read " + value.found() + " entries, and " + baseValue(value) + " on the base";
        }
        // A call names its first page either by address (va) or by file offset (off), and the other one is 0.
        // value.page() counts from that first page.
        String page = "page " + (call.va() + call.get(Arg.OFF) + value.page());
        return switch (value.kind()) {
            case WRONG_RESULT -> "returned " + Errno.text(value.found()) + ", and succeeds on the base";
            case WRONG_FAULT ->
                page + ": got " + Violation.text(Fault.values()[(int) value.found()]) + ", and no fault on the base";
            default ->
                page + ", granule " + value.granule() + ": read " + value.found() + ", and " + baseValue(value)
                        + " on the base";
        };
    }
}
