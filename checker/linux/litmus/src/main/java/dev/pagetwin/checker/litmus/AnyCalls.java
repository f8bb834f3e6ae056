package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lists the candidates for an {@code any} line. Each is a form, such as {@code mprotect prot=ro}, applied to a range of
 * pages, and must be defined by the specification in the current state.
 */
public final class AnyCalls {
    /** The calls that do not act on the pages under test. */
    static final Set<CallType> TYPES_NEVER_TRIED = EnumSet.of(
            CallType.SETUP,
            CallType.OBSERVE,
            CallType.MTE_STATE,
            CallType.MTE_ACCESS,
            CallType.MTE_POINTER,
            CallType.MTE_REFUSAL,
            CallType.GUEST_REFUSAL);

    /** An argument may make the kernel take another path. A type that is not listed has only its default form. */
    private static final Map<CallType, List<Call>> FORMS = parseForms("""
            mmap; mmap mte=yes
            mprotect; mprotect prot=ro; mprotect prot=none; mprotect mte=yes
            mremap; mremap dontunmap=yes
            mlock; mlock populate=yes
            migrate; migrate node=1
            uffd.register; uffd.register mode=wp; uffd.register mode=minor
            uffd.protect; uffd.protect wp=yes
            zswap; zswap zswap=yes
            sleep wait=3000
            """);

    private final Program programInFile;
    private final List<Call> forms;

    AnyCalls(Program programInFile) {
        this.programInFile = programInFile;
        this.forms = formsFor(programInFile);
    }

    private static Map<CallType, List<Call>> parseForms(String text) {
        return Stream.of(text.split("[;\n]")).map(Call::parse).collect(Collectors.groupingBy(Call::type));
    }

    private static List<Call> formsFor(Program program) {
        // To make its effect visible, a candidate writes new values to a granule that the test reports.
        int firstReportedGranule = RunOutcome.reportedGranules(program)[0];
        int newData = unusedValue(program, Arg.DATA);
        int newTag = unusedValue(program, Arg.TAG);
        int swapDevice = program.setup().get(Arg.SWAP); // for swapoff
        List<Call> forms = new ArrayList<>();
        for (CallType type : typesToTry(program)) {
            for (Call form : formsOf(type)) {
                Call call = form.with(Arg.DATA, newData).with(Arg.TAG, newTag).with(Arg.SWAP, swapDevice);
                forms.add(type.isMemoryAccess() ? call.with(Arg.GRANULE, firstReportedGranule) : call);
            }
        }
        return forms;
    }

    /** Calls on the program's one file are tried only if the program uses {@code map=} or has such a call. */
    private static List<CallType> typesToTry(Program program) {
        boolean usesFile = program.uses(Arg.MAP) || program.calls().stream().anyMatch(call -> isOnFile(call.type()));
        return Stream.of(CallType.values())
                .filter(type -> !TYPES_NEVER_TRIED.contains(type))
                .filter(type -> usesFile || !isOnFile(type))
                .toList();
    }

    /** The forms have no process and pages yet. */
    public static List<Call> formsOf(CallType type) {
        return FORMS.getOrDefault(type, List.of(Call.of(type)));
    }

    /**
     * Room for two destinations: one aligned to the folio size, and one a page later. For example, 5 pages with folios
     * of 4 can move to page 8 or 9, which needs 14 pages.
     */
    static int pagesWithRoomToMove(int pages, Call setup) {
        int folioSize = folioPages(setup);
        int alignedDestination = Math.ceilDiv(pages, folioSize) * folioSize;
        int roomToMisalign = folioSize > 1 ? 1 : 0;
        return alignedDestination + pages + roomToMisalign;
    }

    private static int folioPages(Call setup) {
        return 1 << setup.get(Arg.ORDER);
    }

    private static boolean isOnFile(CallType type) {
        return type == CallType.FILE_SYNC || (type.takes(Arg.OFF) && !type.takes(Arg.VA));
    }

    /** If possible, a value that no call of the test uses, so that only a candidate can have written it. */
    private static int unusedValue(Program programInFile, Arg arg) {
        return IntStream.rangeClosed(1, arg.max())
                .filter(value -> programInFile.calls().stream().noneMatch(call -> call.get(arg) == value))
                .findFirst()
                .orElse(arg.max());
    }

    /** An undefined call may crash a kernel, so it is left out even with {@code unchecked=yes}. */
    List<Call> candidatesDefinedIn(Memory memory) {
        Set<Call> calls = new LinkedHashSet<>();
        Set<Range> ranges = candidateRanges(memory);
        int child = processForFork(memory);
        for (Call form : forms) {
            for (Range range : ranges) {
                Call call = applyTo(range, form).with(Arg.CHILD, child);
                if (call.type().takes(Arg.TO)) {
                    destinations(memory, call).forEach(to -> calls.add(call.with(Arg.TO, to)));
                } else if (isOnFile(call.type())) {
                    calls.add(call.with(
                            Arg.OFF, memory.vma(range.mm(), range.va()).offset()));
                } else {
                    calls.add(call);
                }
            }
        }
        return calls.stream().filter(memory::defines).toList();
    }

    /** If all processes are alive, returns 0, which makes the fork undefined. */
    private static int processForFork(Memory memory) {
        return IntStream.range(1, Memory.PROCESSES)
                .filter(mm -> !memory.isAlive(mm))
                .findFirst()
                .orElse(0);
    }

    /** Omits the range of an {@code observe}, so that adding one to a test does not add candidates. */
    private Set<Range> candidateRanges(Memory memory) {
        Set<Range> ranges = new LinkedHashSet<>();
        for (Range mapped : mappedRanges(memory)) {
            ranges.addAll(List.of(mapped, mapped.page(0), mapped.page(mapped.len() - 1)));
        }
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            for (Call call : programInFile.calls()) {
                if (memory.isAlive(mm) && call.type() != CallType.OBSERVE) {
                    ranges.add(new Range(mm, call.va(), call.len()));
                }
            }
        }
        return ranges;
    }

    private static List<Range> mappedRanges(Memory memory) {
        List<Range> ranges = new ArrayList<>();
        for (int mm = 0; mm < Memory.PROCESSES; mm++) {
            if (!memory.isAlive(mm)) {
                continue;
            }
            int start = 0;
            while (start < memory.pages()) {
                int hole = nextHole(memory, mm, start);
                if (hole > start) {
                    ranges.add(new Range(mm, start, hole - start));
                }
                start = hole + 1;
            }
        }
        return ranges;
    }

    private static int nextHole(Memory memory, int mm, int start) {
        int va = start;
        while (va < memory.pages() && memory.vma(mm, va).mapped()) {
            va++;
        }
        return va;
    }

    private enum Alignment {
        KEPT,
        CHANGED
    }

    public static List<Call> onAllPages(Memory memory, Call call) {
        return mappedRanges(memory).stream()
                .map(range -> applyTo(range, call))
                .filter(memory::defines)
                .toList();
    }

    private static Call applyTo(Range range, Call call) {
        return call.with(Arg.MM, range.mm()).with(Arg.VA, range.va()).with(Arg.LEN, range.len());
    }

    /**
     * Up to two destinations for a call that moves pages: the lowest address that keeps the pages' alignment within a
     * folio, and the lowest address that changes it.
     */
    private static Collection<Integer> destinations(Memory memory, Call call) {
        Map<Alignment, Integer> lowestDestination = new LinkedHashMap<>();
        for (int to = 0; to + call.len() <= memory.pages(); to++) {
            // For a single page the alignment does not matter, so one destination is enough.
            boolean isKept = call.len() == 1 || (to - call.va()) % folioPages(memory.setup()) == 0;
            Alignment alignment = isKept ? Alignment.KEPT : Alignment.CHANGED;
            if (!lowestDestination.containsKey(alignment) && canMove(memory, call, to)) {
                lowestDestination.put(alignment, to);
            }
        }
        return lowestDestination.values();
    }

    /**
     * An mremap would unmap whatever is there, so it gets only unmapped addresses. {@code uffd.move} need only be
     * defined.
     */
    private static boolean canMove(Memory memory, Call call, int to) {
        if (call.type() != CallType.MREMAP) {
            return memory.defines(call.with(Arg.TO, to));
        }
        return IntStream.range(to, to + call.len())
                .noneMatch(va -> memory.vma(call.mm(), va).mapped());
    }
}
