package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Range;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.page.Vma;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The program that the {@link Translator} is building, and what the page tables must show when it runs. The model's
 * large folios may have as few as two pages, so one of its pages stands for {@link #scale} real pages.
 */
final class Script {
    final int scale;

    final List<StepEffect> expectedEffects = new ArrayList<>();

    final Set<String> caveats = new TreeSet<>();

    private final List<Call> calls = new ArrayList<>();

    /** The prediction after the calls so far, in real pages. */
    private Memory memory;

    Script(Call setup, int scale) {
        this.scale = scale;
        this.memory = Memory.initial(setup);
    }

    Program program() {
        return new Program(memory.setup(), calls);
    }

    int realOrder(int order) {
        return order + Integer.numberOfTrailingZeros(scale);
    }

    Call callOn(CallType type, MmId mm, Va va, int len) {
        return callOn(type, new Range(mm.index(), va.index(), len));
    }

    Call callOn(CallType type, Range pages) {
        return Call.of(type)
                .with(Arg.MM, pages.mm())
                .with(Arg.VA, pages.va() * scale)
                .with(Arg.LEN, pages.len() * scale);
    }

    Call callByAnyProcess(CallType type) {
        return Call.of(type)
                .with(Arg.MM, liveProcesses().stream().findFirst().orElse(0))
                .with(Arg.SWAP, memory.setup().get(Arg.SWAP));
    }

    /** @throws Untranslatable if pagetwin cannot predict what the call does after the calls so far */
    void add(Call call) throws Untranslatable {
        Memory after = new Step(List.of(call)).predictVmas(memory);
        if (after == null) {
            throw new Untranslatable("it needs a call that the specification does not define: " + call);
        }
        calls.add(call);
        memory = after;
    }

    /** The call added last must have this effect on the first page of its range. */
    void expect(Action action, StepEffect.Kind kind) {
        int lastCallNumber = calls.size(); // counted from 1
        int firstPage = calls.get(lastCallNumber - 1).va();
        expectedEffects.add(new StepEffect(action.text(), kind, lastCallNumber, firstPage));
    }

    /** A loop device's I/O is asynchronous, so {@code MADV_PAGEOUT} leaves pages in the swap cache. */
    boolean hasAsynchronousSwap() {
        return memory.setup().is(Arg.SWAP, "loop");
    }

    /** Appends a reclaim of the whole cgroup, which unlike {@code MADV_PAGEOUT} reaches shared and unmapped pages. */
    void reclaimAll() throws Untranslatable {
        // First clear the referenced bits, so that reclaim does not spare recently used pages.
        for (int mm : liveProcesses()) {
            add(Call.of(CallType.INSPECT).with(Arg.MM, mm).with(Arg.WALK, "clear_refs"));
        }
        add(callByAnyProcess(CallType.RECLAIM).with(Arg.LEN, memory.pages()));
    }

    /** Reads all pages, swaps them out and reads again: only the second read shows a lost dirty bit or page flag. */
    void addFinalReads(boolean canReclaim) throws Untranslatable {
        addOnMappedRanges(Call.of(CallType.MPROTECT).with(Arg.PROT, "ro"), vma -> !vma.has(Vma.Flag.READ));
        addOnMappedRanges(Call.of(CallType.READ), _ -> true);
        addOnMappedRanges(Call.of(CallType.PAGEOUT), vma -> !vma.has(Vma.Flag.LOCKED));
        // MADV_PAGEOUT is not enough for shared pages, nor for pages that stay in the swap cache.
        boolean mayShare = liveProcesses().size() > 1;
        boolean staysInSwapCache = hasAsynchronousSwap() && !liveProcesses().isEmpty();
        if (canReclaim && (mayShare || staysInSwapCache)) {
            reclaimAll();
        }
        addOnMappedRanges(Call.of(CallType.READ), _ -> true);
    }

    private void addOnMappedRanges(Call call, Predicate<Vma> isIncluded) throws Untranslatable {
        for (int mm : liveProcesses()) {
            Predicate<Integer> isSelected = va -> memory.vma(mm, va).mapped() && isIncluded.test(memory.vma(mm, va));
            for (Range range : ranges(mm, memory.pages(), isSelected)) {
                add(call.with(Arg.MM, mm).with(Arg.VA, range.va()).with(Arg.LEN, range.len()));
            }
        }
    }

    static List<Range> ranges(int mm, int pages, Predicate<Integer> isIncluded) {
        List<Range> ranges = new ArrayList<>();
        int rangeStart = 0;
        for (int page = 0; page <= pages; page++) {
            boolean endsRange = page == pages || !isIncluded.test(page);
            if (endsRange) {
                if (page > rangeStart) {
                    ranges.add(new Range(mm, rangeStart, page - rangeStart));
                }
                rangeStart = page + 1;
            }
        }
        return ranges;
    }

    private List<Integer> liveProcesses() {
        return IntStream.range(0, Memory.PROCESSES)
                .filter(memory::isAlive)
                .boxed()
                .toList();
    }
}
