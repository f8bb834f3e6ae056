package dev.pagetwin.checker.linux.oracle.finding;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Identifies a bug across runs by its title and prerequisites, as in {@code lost data with fork, madvise.free}. One bug
 * can shrink to different programs, so a signature also covers failures with further prerequisites. A crash has none:
 * its title identifies it, and they would reveal how to crash the kernel.
 */
public record Signature(String title, SortedSet<String> prerequisites) {
    private static final String WITH = " with ";

    /** The signature that covers every failure with this title. */
    public static Signature of(Failure failure) {
        return new Signature(failure.title(), new TreeSet<>());
    }

    public static Signature of(Failure failure, List<Program> programs) {
        SortedSet<String> prerequisites = new TreeSet<>();
        if (!failure.source().hasKernelStack()) {
            programs.forEach(program -> prerequisites.addAll(prerequisites(program)));
        }
        return new Signature(failure.title(), prerequisites);
    }

    public static SortedSet<String> prerequisites(Program program) {
        SortedSet<String> prerequisites = new TreeSet<>(prerequisites(program.setup()));
        program.calls().forEach(call -> prerequisites.addAll(prerequisites(call)));
        return prerequisites;
    }

    /** Replaces " with ", which {@link #parse} takes as the end of the title. */
    public static String escape(String text) {
        return text.replace(WITH, ", ");
    }

    public static Signature parse(String text) {
        String[] parts = text.split(WITH, 2);
        List<String> prerequisites = parts.length < 2 ? List.of() : List.of(parts[1].split(", "));
        return new Signature(parts[0], new TreeSet<>(prerequisites));
    }

    public static List<String> prerequisites(Call call) {
        List<String> prerequisites = new ArrayList<>();
        CallRow row = CallTable.row(call.type());
        if (!row.has(CallRow.Flag.ORDINARY)) {
            prerequisites.add(row.nameInSignature());
        }
        for (Arg arg : call.type().args()) {
            if (call.has(arg)) {
                addPrerequisiteOf(arg, call, prerequisites);
            }
        }
        return prerequisites;
    }

    private static void addPrerequisiteOf(Arg arg, Call call, List<String> prerequisites) {
        switch (arg) {
            case ORDER -> prerequisites.add("large-folios");
            case MAP -> prerequisites.add(call.is(arg, "droppable") ? "droppable" : "file");
            case MTE -> {
                // MTE itself is usual. Only turning it on after mmap is a prerequisite.
                if (call.type() == CallType.MPROTECT) {
                    prerequisites.add("late-mte");
                }
            }
            case PROT, FILE, IO -> prerequisites.add(arg.text() + "=" + arg.text(call.get(arg)));
            case UNCHECKED,
                    HANDLER,
                    TRACKING,
                    POOL,
                    WIDE,
                    LOW,
                    TAGGED,
                    ORIGIN,
                    DEVICE,
                    GROWSDOWN,
                    HUGETLB,
                    DONTUNMAP,
                    WP,
                    ZSWAP,
                    LIMIT,
                    IO_ERRORS,
                    FAIL_NTH,
                    RACE,
                    KILL -> prerequisites.add(arg.text());
            default -> {}
        }
    }

    /** Whether another signature has the same title, and at least these prerequisites. */
    public boolean covers(Signature other) {
        // The title of a crash may contain " with ", at which parse() has wrongly split it. toString() joins it again.
        boolean isSameUnsplitTitle = toString().equals(other.title);
        return isSameUnsplitTitle || (title.equals(other.title) && other.prerequisites.containsAll(prerequisites));
    }

    @Override
    public String toString() {
        return prerequisites.isEmpty() ? title : title + WITH + String.join(", ", prerequisites);
    }
}
