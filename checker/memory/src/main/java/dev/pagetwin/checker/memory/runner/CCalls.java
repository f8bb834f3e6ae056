package dev.pagetwin.checker.memory.runner;

import dev.pagetwin.checker.memory.FailureKind;
import dev.pagetwin.checker.memory.FailureKind.Step;
import dev.pagetwin.checker.memory.MemoryCall;
import dev.pagetwin.checker.memory.MemoryCall.Access;
import dev.pagetwin.checker.memory.MemoryCall.Advise;
import dev.pagetwin.checker.memory.MemoryCall.DontNeed;
import dev.pagetwin.checker.memory.MemoryCall.Exit;
import dev.pagetwin.checker.memory.MemoryCall.Fork;
import dev.pagetwin.checker.memory.MemoryCall.Ldg;
import dev.pagetwin.checker.memory.MemoryCall.Load;
import dev.pagetwin.checker.memory.MemoryCall.Mmap;
import dev.pagetwin.checker.memory.MemoryCall.Mprotect;
import dev.pagetwin.checker.memory.MemoryCall.Mremap;
import dev.pagetwin.checker.memory.MemoryCall.Munmap;
import dev.pagetwin.checker.memory.MemoryCall.OnRange;
import dev.pagetwin.checker.memory.MemoryCall.PageOut;
import dev.pagetwin.checker.memory.MemoryCall.Pointer;
import dev.pagetwin.checker.memory.MemoryCall.Read;
import dev.pagetwin.checker.memory.MemoryCall.Stg;
import dev.pagetwin.checker.memory.MemoryCall.Store;
import dev.pagetwin.checker.memory.MemoryCall.Swapoff;
import dev.pagetwin.checker.memory.MemoryCall.Swapon;
import dev.pagetwin.checker.memory.MemoryCall.Write;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.memory.ExtendedMemory.MapFlag;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Calls as C, for a report. With {@code try_} in front, each but {@code exit} is a function of {@code calls.h}. */
final class CCalls {
    /** Only calls that did not shrink are more. */
    private static final int MOST_LISTED = 40;

    private CCalls() {}

    /** The call to blame, the call that shows the harm, and the expected and the found result. */
    static String sentence(FailureKind finding, List<Step> steps) {
        Step last = steps.getLast();
        String after = finding.suspect() == steps.size() - 1
                ? ""
                : "after " + of(steps.get(finding.suspect()).call()) + ", ";
        return after + of(last.call()) + ": expected " + allowedBy(last) + ", found "
                + DriverProtocol.wordOf(last.found());
    }

    static String listing(List<Step> steps) {
        boolean hasChild = steps.stream().anyMatch(step -> step.call() instanceof Fork);
        return IntStream.range(Math.max(0, steps.size() - MOST_LISTED), steps.size())
                .mapToObj(i -> {
                    MemoryCall call = steps.get(i).call();
                    String process = hasChild ? "process " + call.caller() + ": " : "";
                    return "%4d  %s%s = %s"
                            .formatted(
                                    i + 1,
                                    process,
                                    of(call),
                                    DriverProtocol.wordOf(steps.get(i).found()));
                })
                .collect(Collectors.joining("\n"));
    }

    static String allowedBy(Step step) {
        return step.allowed().stream().map(DriverProtocol::wordOf).collect(Collectors.joining(" or "));
    }

    static String of(MemoryCall call) {
        return switch (call) {
            case Mmap mmap ->
                onRange(
                        "mmap",
                        mmap,
                        protOf(mmap.prot(), mmap.tagged()),
                        (mmap.flags().contains(MapFlag.SHARED) ? "MAP_SHARED" : "MAP_PRIVATE")
                                + (mmap.flags().contains(MapFlag.NOREPLACE) ? "|MAP_FIXED_NOREPLACE" : "|MAP_FIXED"));
            case Munmap munmap -> onRange("munmap", munmap);
            case Mprotect mprotect -> onRange("mprotect", mprotect, protOf(mprotect.prot(), mprotect.tagged()));
            case Mremap mremap ->
                onRange(
                        mremap.mayMove() ? "mremap_maymove" : "mremap",
                        mremap,
                        Bytes.newLength(mremap).asLength(),
                        Bytes.target(mremap).asAddress());
            case DontNeed dontNeed -> onRange("madvise", dontNeed, "MADV_DONTNEED");
            case MemoryCall.ByDevice _ -> throw new IllegalArgumentException("a kernel's chain has no device");
            case PageOut pageOut -> onRange("madvise", pageOut, "PAGEOUT");
            case Advise advise -> onRange("madvise", advise, "MADV_" + advise.advice());
            case Fork fork -> "fork(" + fork.child() + ")";
            case Exit _, Swapon _, Swapoff _ -> call.name() + "()";
            case Load(Pointer pointer) -> "load(" + pointerOf(pointer) + ")";
            case Store(Pointer pointer, int value) -> "store(" + pointerOf(pointer) + ", " + (value & 0xff) + ")";
            case Ldg(Pointer pointer) -> "ldg(" + pointerOf(pointer) + ")";
            case Stg(Pointer pointer) -> "stg(" + pointerOf(pointer) + ")";
            case Read read -> "sum(" + spanOf(read) + ")";
            case Write write ->
                "fill(" + spanOf(write) + ", " + write.pattern().seed() + ", "
                        + write.pattern().run() + ")";
        };
    }

    private static String onRange(String function, OnRange call, String... more) {
        return Stream.concat(
                        Stream.of(
                                Bytes.start(call).asAddress(),
                                Bytes.length(call).asLength()),
                        Stream.of(more))
                .collect(Collectors.joining(", ", function + "(", ")"));
    }

    private static String protOf(Prot prot, boolean tagged) {
        String access = switch (prot) {
            case NONE -> "PROT_NONE";
            case RO -> "PROT_READ";
            case RW -> "PROT_READ|PROT_WRITE";
        };
        return tagged ? access + "|PROT_MTE" : access;
    }

    private static String pointerOf(Pointer pointer) {
        String address = new Bytes(pointer.page(), pointer.offset()).asAddress();
        int top = DriverProtocol.topByteOf(pointer);
        return top == 0 ? address : "with_tag(" + address + ", " + top + ")";
    }

    private static String spanOf(Access call) {
        return call.pointer().page() + ", " + call.pointer().offset() + ", " + call.length() + ", " + call.unit() + "S";
    }
}
