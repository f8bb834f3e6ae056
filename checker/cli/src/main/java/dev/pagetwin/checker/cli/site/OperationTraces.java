package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.random.SeededBugRun;
import dev.pagetwin.checker.model.report.diagram.ArrowTraces;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds a short run that ends with a given operation, for those that take no arrow. A search from boot would take
 * minutes, so this tries the operation in each state of the arrows' traces and of the committed counterexamples.
 */
final class OperationTraces {
    private static final Set<String> STORED_VALUES = Set.of("tag", "data");

    /** A machine that gives an operation more combinations of arguments takes long to try. */
    private static final int MAX_COMBINATIONS = 200;

    /** For the operations that no known state allows. */
    private static final Map<String, LeadUp> LEAD_UPS = Map.of(
            "swap-in.retry",
                    new LeadUp(
                            "tiny-sync",
                            "mmap fault reclaim.add-to-swap reclaim.unmap reclaim.writeback reclaim.drop "
                                    + "swap-in.lookup readahead"),
            "pmd.reuse", new LeadUp("swap+fork+thp", "mmap pmd.fault fork fork.copy-pte exit zap"),
            "zero-page.skip", new LeadUp("swap+fork", "mmap zero-page.fault fork"),
            "storage.evacuate", new LeadUp("tiny-storage-protect", "mmap fault mprotect mprotect.change-pte"));

    /** One for each state: those of plain MTE first, and of these the shortest. */
    private final List<Trace> known = new ArrayList<>();

    record Trace(Preset preset, List<Op> steps, Machine last) {
        static Trace atBoot(Preset preset) {
            return new Trace(preset, List.of(), Machine.boot(preset.bounds()));
        }

        Trace then(Op op) {
            List<Op> longer = Stream.concat(steps.stream(), Stream.of(op)).toList();
            return new Trace(preset, longer, op.apply(last).machine());
        }

        Stream<Trace> thenAny(OpKind operation, Predicate<Op> isWanted) {
            return operation.all(preset.bounds()).stream()
                    .filter(op -> op.guard(last) == null && isWanted.test(op))
                    .map(this::then);
        }
    }

    /** The names of some operations, whose arguments are left to a search. */
    private record LeadUp(String preset, String operations) {
        Stream<Trace> traces() {
            Stream<Trace> traces = Stream.of(Trace.atBoot(Presets.get(preset)));
            for (String name : operations.split(" ")) {
                OpKind operation = Ops.KINDS.stream()
                        .filter(kind -> kind.name().equals(name))
                        .findFirst()
                        .orElseThrow();
                traces = traces.flatMap(trace -> trace.thenAny(operation, op -> showsEffect(op, trace.last())));
            }
            return traces;
        }
    }

    OperationTraces(ArrowTraces arrows) {
        arrows.all().forEach(trace -> addPrefixes(trace.preset(), trace.steps()));
        SeededBugRun.committed().forEach(run -> addPrefixes(run.preset(), run.ops()));
        known.sort(Comparator.comparing(
                        (Trace trace) -> trace.preset().bounds().profile().save() == Profile.SaveAt.UNMAP)
                .thenComparing(trace -> !trace.preset().bounds().regions().isEmpty())
                .thenComparingInt(trace -> trace.steps().size()));
        Set<Machine> seen = new HashSet<>();
        known.removeIf(trace -> !seen.add(trace.last()));
    }

    private void addPrefixes(Preset preset, List<Op> steps) {
        known.add(Trace.atBoot(preset));
        steps.forEach(op -> known.add(known.getLast().then(op)));
    }

    /** Empty if the operation is possible in no known state, and {@link #LEAD_UPS} does not have it. */
    Optional<Trace> endingWith(OpKind operation) {
        LeadUp leadUp = LEAD_UPS.get(operation.name());
        List<Trace> starts = leadUp != null
                ? leadUp.traces().toList()
                : known.stream()
                        .filter(trace -> operation.count(trace.preset().bounds()) <= MAX_COMBINATIONS)
                        .sorted(Comparator.comparing(trace -> !trace.preset().enables(operation)))
                        .toList();
        return starts.stream()
                .flatMap(trace -> trace.thenAny(operation, op -> showsEffect(op, trace.last())))
                .findFirst()
                // Some operations always fail, or change nothing.
                .or(() -> starts.stream()
                        .flatMap(trace -> trace.thenAny(operation, _ -> true))
                        .findFirst());
    }

    /** Whether the step succeeds, reads or changes something, and neither stores a zero nor asks for "none". */
    private static boolean showsEffect(Op op, Machine before) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            Object value = arg.of(op);
            boolean storesZero =
                    STORED_VALUES.contains(arg.name()) && Integer.valueOf(0).equals(value);
            if (storesZero || value == null || value == Prot.NONE) {
                return false;
            }
        }
        Outcome outcome = op.step(before);
        return outcome.result() instanceof Result.Value
                || (outcome.result() instanceof Result.Ok && !outcome.machine().equals(before));
    }
}
