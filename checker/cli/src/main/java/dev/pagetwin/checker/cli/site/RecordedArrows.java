package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.report.diagram.Arrow;
import dev.pagetwin.checker.model.report.diagram.ArrowTrace;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.checker.model.report.diagram.Diagram;
import dev.pagetwin.checker.model.report.diagram.SeenOnLinux;
import dev.pagetwin.checker.model.report.diagram.Sighting;
import dev.pagetwin.spec.preset.Preset;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** For each arrow of the state diagrams: a shortest run per operation that takes it, and the kernels that took it. */
record RecordedArrows(ArrowTraces traces, List<SeenOnLinux> kernels) {
    boolean hasLinuxData(Diagram diagram) {
        return !kernels.isEmpty() && diagram.whyNotCompared().isEmpty();
    }

    boolean wasSeenOnLinux(Arrow arrow, String operation) {
        return !kernelsThatTook(arrow, operation).isEmpty();
    }

    List<SeenOnLinux> kernelsThatTook(Arrow arrow, String operation) {
        Sighting sighting = new Sighting(arrow, operation);
        return kernels.stream()
                .filter(kernel -> kernel.programs().containsKey(sighting))
                .toList();
    }

    String releasesThatTook(Arrow arrow, String operation) {
        return kernelsThatTook(arrow, operation).stream()
                .map(SeenOnLinux::release)
                .collect(Collectors.joining(", "));
    }

    List<ArrowTrace> tracesByImportance(Arrow arrow) {
        // false sorts before true.
        Comparator<ArrowTrace> importance = Comparator.comparing(ArrowTrace::isSparcAdi)
                .thenComparing(trace -> !Preset.CORE.contains(trace.operation().codePath()))
                .thenComparing(trace -> !wasSeenOnLinux(arrow, trace.operation().name()))
                .thenComparingInt(trace -> trace.steps().size());
        return traces.tracesOf(arrow).stream().sorted(importance).toList();
    }
}
