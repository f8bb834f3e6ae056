package dev.pagetwin.checker.audit;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.cex.Counterexample;
import dev.pagetwin.checker.search.Generator;
import dev.pagetwin.checker.search.RandomSearch;
import dev.pagetwin.checker.twin.Ablation;
import dev.pagetwin.checker.twin.Divergence;
import dev.pagetwin.checker.twin.OracleCheck;
import dev.pagetwin.checker.twin.OracleChecks;
import dev.pagetwin.checker.twin.Twin;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Disables checks of the test oracle and measures the effect on detecting seeded bugs. Each counterexample is replayed
 * with full state comparison. Disabling a check affects only the bugs that trip it at their first failing step, so only
 * those are rerun.
 */
public final class Redundancy {
    private final Map<SeededBug, BugTrace> cases = new LinkedHashMap<>();
    private final Map<Preset, Generator> generators = new HashMap<>();
    private final SearchBudget patience;

    /** Takes the search budget for bugs that the replay misses. */
    public Redundancy(SearchBudget patience) {
        this.patience = patience;
    }

    /**
     * Adds a seeded bug.
     *
     * @throws IllegalArgumentException if its counterexample does not reproduce
     */
    public void add(SeededBug bug, Counterexample cex) {
        cases.put(bug, BugTrace.of(bug, cex));
    }

    /** The number of seeded bugs added. */
    public int bugs() {
        return cases.size();
    }

    /** Measures the contribution of one check. */
    public CheckContribution contribution(OracleCheck part) {
        List<DetectionChange> losses = new ArrayList<>();
        List<SeededBug> own = new ArrayList<>();
        cases.forEach((bug, one) -> {
            if (OracleChecks.detecting(one.whole()).contains(part.name())) {
                losses.add(loss(one, Set.of(part.name())));
            }
            Divergence among = one.among(part);
            if (among != null
                    && OracleChecks.detecting(among).contains(part.name())
                    && isMissed(one, part, among.step())) {
                own.add(bug);
            }
        });
        return new CheckContribution(part, losses, own);
    }

    /** Whether all other checks of the same kind (comparison or invariant) pass at that step. */
    private static boolean isMissed(BugTrace one, OracleCheck part, int step) {
        Set<String> off = new HashSet<>(
                OracleChecks.expandName(part.isProperty() ? OracleChecks.COMPARISONS : OracleChecks.PROPERTIES));
        off.add(part.name());
        Divergence left = one.run(Ablation.of(off));
        return left == null || left.step() > step;
    }

    /** The detection result for every bug with the named checks disabled. */
    public List<DetectionChange> losses(Set<String> off) {
        return cases.values().stream().map(one -> loss(one, off)).toList();
    }

    private DetectionChange loss(BugTrace one, Set<String> names) {
        Ablation off = Ablation.of(names);
        int step = one.whole().step();
        Divergence left = one.run(off);
        if (left == null) {
            left = after(one, off);
        }
        if (left != null) {
            Detection fate = left.step() == step ? Detection.SAME : Detection.LATER;
            return new DetectionChange(one.bug(), fate, step, left.step(), List.copyOf(OracleChecks.detecting(left)));
        }
        return anew(one, off, step);
    }

    /** Continues the counterexample with random steps. */
    private @Nullable Divergence after(BugTrace one, Ablation off) {
        for (int randomRun = 0; randomRun < patience.runs(); randomRun++) {
            Twin twin = Twin.without(off, one.preset().bounds(), one.bug().design());
            one.ops().forEach(twin::step);
            Divergence found = randomRun(
                    twin, RandomSearch.randomRun(generator(one), patience.seed(), randomRun), new ArrayList<>());
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    /** Searches from the initial state. A trace counts only if it also reproduces the bug with all checks on. */
    private DetectionChange anew(BugTrace one, Ablation off, int step) {
        long steps = 0;
        for (long run = 0; steps < patience.steps(); run++) {
            Twin twin = Twin.without(off, one.preset().bounds(), one.bug().design());
            List<Op> ops = new ArrayList<>();
            Divergence found = randomRun(twin, RandomSearch.randomRun(generator(one), patience.seed(), run), ops);
            steps += ops.size();
            if (found != null && one.isShownBy(ops)) {
                return new DetectionChange(
                        one.bug(), Detection.ANEW, step, steps, List.copyOf(OracleChecks.detecting(found)));
            }
        }
        return new DetectionChange(one.bug(), Detection.LOST, step, 0, List.of());
    }

    private static @Nullable Divergence randomRun(Twin twin, Generator.RandomRun randomRun, List<Op> taken) {
        for (int i = 0; i < randomRun.length(); i++) {
            Op op = randomRun.next(twin.machine());
            taken.add(op);
            Divergence divergence = twin.step(op);
            if (divergence != null) {
                return divergence;
            }
        }
        return null;
    }

    private Generator generator(BugTrace one) {
        return Objects.requireNonNull(generators.computeIfAbsent(one.preset(), Generator::new));
    }
}
