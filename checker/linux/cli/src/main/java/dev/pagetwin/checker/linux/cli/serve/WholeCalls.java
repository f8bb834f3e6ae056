package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves;
import dev.pagetwin.checker.cli.serve.Position;
import dev.pagetwin.checker.cli.serve.SelectedPage;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.cli.serve.ServedModelLoader;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.AnyCalls;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.plan.CallPlans;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Adds whole system calls ({@link WholeCall}) to pagetwin's browser view of the model, which otherwise advances by
 * single kernel steps. In the interface {@link Moves}, a <em>move</em> is a group of steps that run together. Here each
 * move is one system call.
 *
 * <p>The user can type a call, or pick it from a menu. The browser view can also search for a failure, and then tries
 * these calls at each address near the memory page that the user has selected.
 */
public final class WholeCalls implements Moves {
    /**
     * The calls that the menu leaves out. In the model, each either has no effect of its own or duplicates another
     * call.
     */
    private static final Set<CallType> NOT_OFFERED = EnumSet.of(
            CallType.OBSERVE,
            CallType.SLEEP,
            CallType.THP,
            CallType.VMLCK,
            CallType.NOHUGEPAGE,
            CallType.MEM_READ,
            CallType.MEM_WRITE,
            CallType.VM_READ,
            CallType.VM_WRITE,
            CallType.FILE_SPLICE,
            CallType.PROCESS_MADVISE,
            CallType.DONTNEED_LOCKED);

    private WholeCalls() {}

    /**
     * Creates the model for a browser view that accepts system calls.
     *
     * @param file the steps to begin with, or null. The file may be a litmus test, which is a script of system calls
     * @param chosenDesign the implementation under test, or null for the default
     * @param compare how the implementation is compared with the specification
     * @throws BadInput if the file is malformed, or does not suit the design
     * @throws Unsupported if the run is too long to display, or the model lacks a call of the test
     */
    public static ServedModel openFile(@Nullable Path file, @Nullable Design chosenDesign, Compare compare) {
        if (file == null || !CexFiles.hasSuffix(file, CexFiles.LITMUS)) {
            return ServedModelLoader.openFile(file, chosenDesign, compare).withMoves(new WholeCalls());
        }
        Design design = chosenDesign == null ? Designs.reference() : chosenDesign;
        Litmus test = LitmusFiles.read(CexFiles.resolveArgument(file)).forPageSize(DesignColumn.PAGE_SIZE);
        // A test can expand into several cases. Show the first case, without the extra calls that pagetwin may have
        // appended to read all pages back.
        Litmus.Case firstCase = test.cases().get(0);
        Litmus.Case shownCase = firstCase.withProgram(firstCase.programWithoutFinalReads());
        // Turn the calls into the steps of one run, preferably a run that fails.
        SizedRun run = new CaseRunner(design, compare).example(test, shownCase);
        return ServedModelLoader.openRun(run, design, compare).withMoves(new WholeCalls());
    }

    @Override
    public @Nullable Move parse(String line, SelectedPage selected) {
        return WholeCall.isCall(line) ? WholeCall.parse(line, selected) : null;
    }

    @Override
    public List<Move> movesToOffer(MmId mm, SelectedPage selected) {
        List<Move> calls = new ArrayList<>();
        for (CallType type : CallType.values()) {
            calls.addAll(offeredCalls(type, mm, selected));
        }
        return calls;
    }

    @Override
    public SearchResult search(Position here, SelectedPage selected, Consumer<String> progress, Stop stop) {
        return new CallSearch(here, selected, this::callsToSearch, progress, stop).run();
    }

    private List<Move> callsToSearch(SelectedPage selected) {
        List<Move> calls = new ArrayList<>();
        for (Va va : selected.nearbyAddresses()) {
            for (MmId mm : selected.machine().mms().keys()) {
                calls.addAll(movesToOffer(mm, new SelectedPage(selected.machine(), mm, va)));
            }
        }
        return calls.stream().distinct().toList();
    }

    // ---- the menu. A form of a call is that call with one typical set of arguments, such as "mmap mte=yes"

    /**
     * Returns the menu's calls of one type for the process {@code mm}. Each form is offered for the selected page. A
     * form that takes a length is also offered for the aligned range of the largest folio size around that page. Forms
     * that the model cannot run are left out.
     */
    private static List<WholeCall> offeredCalls(CallType type, MmId mm, SelectedPage selected) {
        if (NOT_OFFERED.contains(type) || !isModelled(Call.of(type))) {
            return List.of();
        }
        List<Call> onPage = formsOf(type).stream()
                .map(form -> onSelectedPage(form, mm, selected))
                .filter(WholeCalls::isModelled)
                .toList();
        List<Call> calls = new ArrayList<>(onPage);
        if (type.takes(Arg.LEN)) {
            for (Call call : onPage) {
                calls.add(call.with(Arg.VA, selected.folioStart().index()).with(Arg.LEN, selected.folioPages()));
            }
        }
        return calls.stream().distinct().map(WholeCall::new).toList();
    }

    private static boolean isModelled(Call call) {
        return CallPlans.unsupportedPartOf(call) == null;
    }

    /** The forms of a call. The menu displays the first form, so the uninteresting forms are sorted to the end. */
    private static List<Call> formsOf(CallType type) {
        List<Call> forms = new ArrayList<>(AnyCalls.formsOf(type));
        forms.sort(Comparator.comparing(form -> isUninteresting(type, form))); // false sorts before true
        if (type == CallType.MMAP) {
            // AnyCalls has no form for a shared mapping, so add one.
            forms.add(forms.get(0).with(Arg.MAP, "shared"));
        }
        return forms;
    }

    /** Whether a form is an mmap without tags, or another call with only default arguments. */
    private static boolean isUninteresting(CallType type, Call form) {
        return type == CallType.MMAP ? !form.has(Arg.MTE) : form.equals(Call.of(type));
    }

    /** Fills in the arguments that aim a form at the selected page. An argument that the call lacks is ignored. */
    private static Call onSelectedPage(Call form, MmId mm, SelectedPage selected) {
        int unmappedAddress = selected.unmappedAddress().index();
        return form.with(Arg.MM, mm.index())
                .with(Arg.VA, selected.va().index())
                .with(Arg.CHILD, selected.nextChild().index()) // the process that a fork creates
                .with(Arg.TO, unmappedAddress) // the destination of an mremap
                .with(Arg.TAG, 1) // the tag and the data for a call that writes them
                .with(Arg.DATA, 1);
    }
}
