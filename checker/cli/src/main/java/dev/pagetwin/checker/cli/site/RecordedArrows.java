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

/**
 * What has been recorded about the arrows of the specification's state diagrams. An arrow is a change of state, such as
 * of a PTE or a swap slot. A run <em>takes</em> an arrow if it makes that change.
 *
 * @param traces for each arrow and each operation that causes it, a <em>trace</em>: a shortest run of the specification
 *     in which that operation takes the arrow
 * @param kernels for each tested Linux kernel, the arrows that it was seen to take; may be empty
 */
record RecordedArrows(ArrowTraces traces, List<SeenOnLinux> kernels) {
    /** Whether Linux's arrows in this diagram are known. Some diagrams are never compared with real kernels. */
    boolean hasLinuxData(Diagram diagram) {
        return !kernels.isEmpty() && diagram.whyNotCompared().isEmpty();
    }

    /** Whether a real kernel was seen to take an arrow through an operation, which may be {@link Sighting#ANY}. */
    boolean wasSeenOnLinux(Arrow arrow, String operation) {
        return !kernelsThatTook(arrow, operation).isEmpty();
    }

    /**
     * The real kernels that were seen to take an arrow through an operation. {@link Sighting#ANY} matches any
     * operation.
     */
    List<SeenOnLinux> kernelsThatTook(Arrow arrow, String operation) {
        Sighting sighting = new Sighting(arrow, operation);
        return kernels.stream()
                .filter(kernel -> kernel.programs().containsKey(sighting))
                .toList();
    }

    /** The releases of {@link #kernelsThatTook}, such as "6.12, 7.3"; empty if there are none. */
    String releasesThatTook(Arrow arrow, String operation) {
        return kernelsThatTook(arrow, operation).stream()
                .map(SeenOnLinux::release)
                .collect(Collectors.joining(", "));
    }

    /**
     * The traces of an arrow, the most important first. The preferences are, from the strongest to the weakest:
     * <ol>
     *   <li>the trace does not need SPARC ADI (memory tagging on SPARC);
     *   <li>its operation is in the basic set {@link Preset#CORE}: private memory, swap and fork;
     *   <li>a real kernel was seen to take the arrow by that operation;
     *   <li>the trace is short.
     * </ol>
     */
    List<ArrowTrace> tracesByImportance(Arrow arrow) {
        // false sorts before true.
        Comparator<ArrowTrace> importance = Comparator.comparing(ArrowTrace::isSparcAdi)
                .thenComparing(trace -> !Preset.CORE.contains(trace.operation().codePath()))
                .thenComparing(trace -> !wasSeenOnLinux(arrow, trace.operation().name()))
                .thenComparingInt(trace -> trace.steps().size());
        return traces.tracesOf(arrow).stream().sorted(importance).toList();
    }
}
