package dev.pagetwin.checker.kernel.search;

import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.triage.Slice;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Decides what a boot tests next: a new program, an imported one, or variations of one in the corpus. */
final class Programs {
    private static final int CALLS = 160;
    /** A call on pages of 2 MB costs several others. */
    private static final int CALLS_ON_HUGE_PAGES = 50;
    /** At first new programs reach new code faster than variations do. In calls, like all costs. */
    private static final int WARM_UP = 50_000;

    private static final int WARM_UP_WITH_PATCH = 5000;

    private static final int COST_PER_VISIT = 250;
    private static final int SHORT = 10;
    private static final int CHAINS_PER_VARIATION = 4;
    private static final int MAX_ALLOCATIONS = 12;

    private final Capabilities kernel;
    private final Dice dice;
    private final Guide guide;
    private final Tester tester;
    private final Setups setups;
    private final Schedules schedules;
    private int cpus = 1;
    private boolean kmem;
    private long cost;
    /** New programs earn the work that the corpus spends. */
    private long credit;

    /** Runs and judges a program. */
    interface Tester {
        Outcome test(Program program, boolean profile);

        /** What has failed so far. */
        List<Bug> bugs();
    }

    Programs(Capabilities kernel, Dice dice, Guide guide, Tester tester) {
        this.kernel = kernel;
        this.dice = dice;
        this.guide = guide;
        this.tester = tester;
        this.setups = new Setups(kernel, dice);
        this.schedules = new Schedules(dice);
        this.credit = !guide.corpus().equals(Corpus.EMPTY) ? 0 : guide.urgent() ? -WARM_UP_WITH_PATCH : -WARM_UP;
    }

    /** Tests a few programs on this many CPUs, with or without {@link Arg#KMEM}. */
    void next(int cpus, boolean kmem) {
        this.cpus = cpus;
        this.kmem = kmem;
        long before = cost;
        if (credit > 0 && useCorpus()) {
            credit -= cost - before;
            return;
        }
        boolean races = cpus > 1 || dice.oneIn(6);
        Call setup = adapted(setups.next());
        int length = Math.max(setup.get(Arg.ORDER), setup.get(Arg.HUGETLB)) >= 7 ? CALLS_ON_HUGE_PAGES : CALLS;
        Generator generator = new Generator(kernel, dice, new Program(setup, List.of()), races);
        guide.promising(setup).forEach(generator::favour);
        stress(generator.extend(length).finish(), 0, races);
        credit += (cost - before) * (guide.reachesPatch() ? 4 : guide.urgent() ? 2 : 1) / 2;
    }

    private boolean useCorpus() {
        Program imported = dice.oneIn(guide.reachesPatch() ? 4 : 50) ? null : guide.takeImported(this::runnable);
        if (imported != null) {
            test(finished(adapted(imported)), true);
            return true;
        }
        Corpus.Entry entry = guide.take(dice, this::runnable);
        if (entry != null) {
            visit(entry);
        }
        return entry != null;
    }

    private boolean runnable(Program program) {
        return (program.setup().get(Arg.CPUS) == cpus || !program.uses(Arg.RACE))
                && kernel.lacks(adapted(program)) == null;
    }

    private Program adapted(Program program) {
        return new Program(adapted(program.setup()), program.calls());
    }

    /** Page tables and stacks would use up a limit that is meant for the pages under test. */
    private Call adapted(Call setup) {
        return setup.with(Arg.CPUS, cpus).with(Arg.KMEM, kmem).with(Arg.LIMIT, kmem ? 0 : setup.get(Arg.LIMIT));
    }

    private Outcome test(Program program, boolean profile) {
        Outcome outcome = tester.test(avoidingBugs(program), profile);
        cost += Runner.cost(outcome.trace());
        guide.learn(outcome);
        if (guide.countMarks(outcome.trace()) && outcome.failure() == null && !profile) {
            // Only a profile tells which call reached the patch.
            test(outcome.program(), true);
        }
        return outcome;
    }

    /** Tests a program, and often again with races or failures from one call on. Returns whether all passed. */
    private boolean stress(Program program, int from, boolean races) {
        boolean failures = !races && (program.uses(Arg.IO_ERRORS) || dice.oneIn(kernel.has(Feature.FAIL_NTH) ? 6 : 30));
        Outcome profile = test(program, races || failures);
        boolean passed = profile.failure() == null;
        for (int i = 0; i < (races || failures ? 2 : 0) && passed; i++) {
            passed = test(
                                    races
                                            ? schedules.withRaces(profile, from)
                                            : schedules.withFailures(profile, from, kernel.has(Feature.FAIL_NTH)),
                                    false)
                            .failure()
                    == null;
        }
        return passed;
    }

    /** An entry is dropped if its code does not run again: an interrupt or a kernel thread had run it. */
    private void visit(Corpus.Entry entry) {
        long before = cost;
        Program program = entry.trimmed() ? adapted(entry.program()) : trimmed(entry);
        if (program == null) {
            return;
        }
        program = shortened(entry, program);
        long end = cost + COST_PER_VISIT;
        boolean passed = entry.trimmed() || failEachAllocation(program, end);
        do {
            passed = passed && vary(program, cpus > 1 || dice.oneIn(guide.aimed(entry) ? 2 : 4));
        } while (passed && cost < end);
        int attention = (passed ? 2 : 20) + (int) ((cost - before) / COST_PER_VISIT);
        guide.put(new Corpus.Entry(program, entry.instructions(), entry.attention() + attention, true));
    }

    private @Nullable Program trimmed(Corpus.Entry entry) {
        Program whole = adapted(entry.program());
        Program slice = Slice.ofLastStep(whole);
        return Stream.of(Slice.tail(slice, SHORT), slice, whole)
                .distinct()
                .filter(candidate -> reaches(candidate, entry))
                .findFirst()
                .orElse(null);
    }

    private Program shortened(Corpus.Entry entry, Program original) {
        Program program = original;
        for (int attempt = 0; attempt < 3 && program.steps().size() > SHORT + 2; attempt++) {
            List<Step> steps = new ArrayList<>(program.steps());
            int size = steps.size() / 3;
            int first = 1 + dice.below(steps.size() - size - 1);
            steps.subList(first, first + size).clear();
            Program candidate = Program.of(program.setup(), steps).defined();
            program = reaches(candidate, entry) ? candidate : program;
        }
        return program;
    }

    private boolean reaches(Program program, Corpus.Entry entry) {
        return !program.calls().isEmpty() && entry.reachedBy(test(program, false));
    }

    /** New code has error paths of its own. Returns whether all runs passed. */
    private boolean failEachAllocation(Program program, long costLimit) {
        int last = program.calls().size() - 1;
        boolean injected = kernel.has(Feature.FAIL_NTH)
                && Schedules.mayFail(program.calls().get(last));
        int first = program.calls().get(last).get(Arg.FAIL_NTH) + 1;
        for (int n = first; n < first + MAX_ALLOCATIONS && injected && cost < costLimit; n++) {
            int nth = n;
            Outcome outcome = test(finished(program.with(last, call -> call.with(Arg.FAIL_NTH, nth))), false);
            if (outcome.failure() != null) {
                return false;
            }
            Trace.Completion done = outcome.trace().completion(last + 1);
            injected = done != null && done.injected();
        }
        return true;
    }

    private Program finished(Program program) {
        Generator generator = new Generator(kernel, dice, program, false);
        program.steps().forEach(generator::add);
        return generator.finish();
    }

    /** Tries the last step on other pages. Or comes to it in nearly the same way, goes on at random, and does that again from where it is. */
    private boolean vary(Program parent, boolean races) {
        // The specification leaves many races undefined, but none may crash the kernel.
        Call setup = races && dice.oneIn(5) ? parent.setup().with(Arg.UNCHECKED, true) : setups.vary(parent.setup());
        Generator generator = new Generator(kernel, dice, new Program(setup, parent.calls()), races);
        if (dice.oneIn(3)) {
            for (int i = 0; i < CHAINS_PER_VARIATION; i++) {
                Chain.appendLike(generator, dice, parent, races);
            }
            return stress(generator.finish(), 0, races);
        }
        List<Step> steps = parent.steps();
        for (int i = 0; i < steps.size(); i++) {
            generator.vary(steps.get(i), (races ? 20 : 6) + 3 * (steps.size() - i));
        }
        int from = Math.max(0, generator.size() - dice.of(1, 1, 2));
        for (int round = dice.below(3); ; round--) {
            generator.contend().extend(dice.logarithmic(8));
            if (round == 0) {
                return stress(generator.finish(), from, races);
            }
            steps.subList(steps.size() - dice.logarithmic(Math.min(steps.size(), SHORT)), steps.size())
                    .forEach(step -> generator.vary(step, 6));
        }
    }

    /** A failure ends its program and takes long to shrink. So the more often a bug was hit, the fewer programs can hit it. */
    private Program avoidingBugs(Program original) {
        Program program = original;
        for (Bug bug : tester.bugs()) {
            Set<String> needed = new TreeSet<>(bug.signature().traits());
            Failure failure = bug.finding().failure();
            if (needed.isEmpty() && failure.crashed() && failure.call() > 0) {
                needed.addAll(Signature.traits(bug.finding().program().calls().get(failure.call() - 1)));
                needed.addAll(Signature.traits(bug.finding().program().setup()));
            }
            List<String> fixed = Signature.traits(program.setup());
            List<String> removable = needed.stream()
                    .filter(trait -> !trait.equals("file") && !fixed.contains(trait))
                    .toList();
            if (!removable.isEmpty()
                    && failure.source() != Failure.Source.LEAK
                    && !dice.oneIn(Math.min(bug.count(), failure.crashed() ? 16 : 4))
                    && Signature.traits(program).containsAll(needed)) {
                String trait = dice.of(removable);
                List<Call> calls = program.calls().stream()
                        .filter(call -> !Signature.traits(call).contains(trait))
                        .toList();
                program = new Program(program.setup(), calls).defined();
            }
        }
        return program;
    }
}
