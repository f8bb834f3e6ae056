package dev.pagetwin.checker.linux.cli.serve;

import dev.pagetwin.checker.cli.serve.Moves;
import dev.pagetwin.checker.cli.serve.SelectedPage;
import dev.pagetwin.checker.cli.serve.ServedModel;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.LitmusFiles;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.run.CaseRunner;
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
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lets the live page, the interactive view of the model in the browser, offer whole system calls ({@link WholeCall})
 * beside the model's single steps. The page's search then tries these calls too, at each address near the selected
 * page.
 */
public final class WholeCalls implements Moves {
    private WholeCalls() {}

    /**
     * Like {@link ServedModel#openFile}, but the page takes whole calls, and the file may be a litmus test.
     *
     * @throws BadInput if the file is malformed, or does not suit the design
     * @throws Unsupported if the run is too long for a page, or the model lacks a call of the test
     */
    public static ServedModel opening(@Nullable Path file, @Nullable Design selected, Compare compare) {
        if (file == null || !file.toString().endsWith(Litmus.EXTENSION)) {
            return ServedModel.openFile(file, selected, compare).withMoves(new WholeCalls());
        }
        Design design = selected == null ? Designs.reference() : selected;
        Litmus test = LitmusFiles.read(CexFiles.resolveArgument(file)).forPageSize(DesignColumn.PAGE_SIZE);
        Litmus.Case first = test.cases().get(0);
        SizedRun run = new CaseRunner(design, compare).example(test, first.withProgram(first.withoutReadBack()));
        return ServedModel.openRun(run, design, compare).withMoves(new WholeCalls());
    }

    @Override
    public String noun() {
        return "call";
    }

    @Override
    public @Nullable Move parse(String line, SelectedPage near) {
        return WholeCall.isCall(line) ? WholeCall.parse(line, near) : null;
    }

    @Override
    public List<Move> movesToOffer(MmId mm, SelectedPage near) {
        List<Move> calls = new ArrayList<>();
        for (CallType type : CallType.values()) {
            calls.addAll(OfferedCalls.of(type, mm, near));
        }
        return calls;
    }

    @Override
    public List<Move> movesToSearch(SelectedPage near) {
        List<Move> calls = new ArrayList<>();
        for (Va va : near.nearbyAddresses()) {
            for (MmId mm : near.machine().mms().keys()) {
                calls.addAll(movesToOffer(mm, new SelectedPage(near.machine(), mm, va)));
            }
        }
        return calls.stream().distinct().toList();
    }
}
