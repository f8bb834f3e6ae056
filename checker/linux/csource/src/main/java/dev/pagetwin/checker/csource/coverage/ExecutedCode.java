package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Tells from the probes which of the user's C code has run. Lists a header's function only if the patch changes it. */
final class ExecutedCode {
    private final ProbeTable probes;

    private final Set<Integer> probesHit;

    ExecutedCode(ProbeTable probes, Set<Integer> probesHit) {
        this.probes = probes;
        this.probesHit = probesHit;
    }

    Set<Path> compiledFiles() {
        return probes.files();
    }

    Stream<ProbedFunction> calledFunctions() {
        return probes.functions().filter(ProbedFunction::isReported).filter(this::wasCalled);
    }

    Stream<ProbedFunction> uncalledFunctions() {
        return probes.functions().filter(ProbedFunction::isReported).filter(probed -> !wasCalled(probed));
    }

    private boolean wasCalled(ProbedFunction probed) {
        return probesHit.contains(probed.firstProbe());
    }

    Stream<ProbedFunction> functionsNeverCalledWithCountAboveOne() {
        return calledFunctions()
                .filter(probed -> probed.countParameter() != null)
                .filter(probed -> !probesHit.contains(probed.batchProbe()));
    }

    /** The blocks that never ran although their function was called, such as {@code mteswap.c:57-59}. */
    Stream<String> linesNotRun() {
        return linesNotRun(/* onlyChanged= */ false);
    }

    Stream<String> changedLinesNotRun() {
        return linesNotRun(/* onlyChanged= */ true);
    }

    private Stream<String> linesNotRun(boolean onlyChanged) {
        List<String> ranges = new ArrayList<>();
        for (ProbedFunction probed : calledFunctions().toList()) {
            // Block 0 is the function's entry, which has run.
            for (int block = 1; block < probed.blocks().size(); block++) {
                boolean ran = probesHit.contains(probed.probeOfBlock(block));
                if (!ran && (!onlyChanged || probed.changedBlocks().get(block))) {
                    ranges.add(probed.file().getFileName() + ":"
                            + probed.blocks().get(block).lineRange());
                }
            }
        }
        return ranges.stream();
    }

    /** Includes the declarations of each called function, which are in no block but may use a macro. */
    List<String> tokensThatRan() {
        List<String> tokens = new ArrayList<>();
        for (ProbedFunction probed : probes.functions().toList()) {
            for (int i = 0; i < probed.blocks().size(); i++) {
                if (probesHit.contains(probed.probeOfBlock(i))) {
                    tokens.addAll(probed.blocks().get(i).tokens());
                }
            }
            if (wasCalled(probed)) {
                probed.function().body().stream()
                        .filter(Unit::isStructural)
                        .forEach(unit -> tokens.addAll(unit.words()));
            }
        }
        return tokens;
    }
}
