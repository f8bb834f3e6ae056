package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcomes of a litmus test on a kernel and on its base, and what follows from them. Counts and delays differ between
 * equivalent builds, so only the sets of outcomes are compared, case by case.
 */
public record OutcomeTable(
        Litmus test, Sweep tested, @Nullable Sweep base) {
    /** Values that go without saying, unless another outcome differs. */
    private static final Set<String> USUAL = Set.of("result=0", "signal=none", "node=0", "mapcount=0");

    /** {@code only} names the one kernel that has the outcome; it is empty if both do, or they cannot be compared. */
    private record Key(Answer answer, String only) {}

    private Stream<Sweep> sweeps() {
        return Stream.concat(Stream.ofNullable(base), Stream.of(tested));
    }

    private Map<Key, List<Litmus.Case>> rows() {
        Map<Key, List<Litmus.Case>> rows = new LinkedHashMap<>();
        for (Litmus.Case one : test.cases()) {
            sweeps().flatMap(sweep -> answers(sweep, one).stream()).distinct().forEach(answer -> {
                boolean both = !compared(one)
                        || sweeps().allMatch(sweep -> sweep.rows(one).containsKey(answer));
                String only =
                        both ? "" : tested.rows(one).containsKey(answer) ? "only with the patch" : "only on the base";
                rows.computeIfAbsent(new Key(answer, only), any -> new ArrayList<>())
                        .add(one);
            });
        }
        return rows;
    }

    private static List<Answer> answers(Sweep sweep, Litmus.Case one) {
        return List.copyOf(sweep.rows(one).keySet());
    }

    private boolean compared(Litmus.Case one) {
        return base != null && one.comparable() && !tested.timed(one) && sweeps().allMatch(sweep -> sweep.whole(one));
    }

    /** How many cases cannot be compared with the base. */
    public long uncompared() {
        return test.cases().stream().filter(one -> !compared(one)).count();
    }

    /** How many have no outcome on the kernel under test. */
    public long unanswered() {
        return test.cases().stream().filter(one -> tested.rows(one).isEmpty()).count();
    }

    /** For each outcome of the kernel under test, the first program that had it. */
    public List<Program> examples() {
        Map<Answer, Program> first = new LinkedHashMap<>();
        test.cases()
                .forEach(one -> tested.rows(one).forEach((answer, row) -> first.putIfAbsent(answer, row.program())));
        return List.copyOf(first.values());
    }

    /** How the two kernels differ, or empty. */
    public String change() {
        Map<String, Long> counts = new TreeMap<>();
        rows().keySet().stream()
                .filter(key -> !key.only.isEmpty())
                .forEach(key -> counts.merge(key.only, 1L, Long::sum));
        List<String> parts = new ArrayList<>();
        counts.forEach((only, count) -> parts.add(Phrases.count(count, "outcome") + " " + only));
        for (String name : tested.statistics().group(CounterGroup.EXEMPTION).keySet()) {
            // Only the kernel under test runs its schedules to the exit of their processes.
            if (uncompared() == 0
                    && !name.equals(Output.lower(Exemption.DEAD_ASID))
                    && sweeps().anyMatch(sweep -> sweep.statistics().get(CounterGroup.EXEMPTION, name) == 0)) {
                parts.add("only the patch needs the exemption " + name + " from the TLB rules");
            }
        }
        return String.join(", ", parts);
    }

    /** A result for each claim that does not hold, or cannot be judged. A case that breaks it on the base too is no FAIL. */
    public List<TestResult> brokenClaims() {
        List<TestResult> results = new ArrayList<>();
        for (Claim claim : test.claims()) {
            String name = test.name() + ":" + claim.line();
            List<Litmus.Case> broken = breaking(claim, tested);
            Sweep unpatched = base;
            if (!broken.isEmpty()) {
                List<Litmus.Case> blamed = new ArrayList<>(broken);
                Stream.ofNullable(unpatched).forEach(sweep -> blamed.removeAll(Set.copyOf(breaking(claim, sweep))));
                String cases = test.describe(blamed.isEmpty() ? broken : blamed);
                String onBase = blamed.isEmpty()
                        ? "; nor does it on the base"
                        : unpatched != null && blamed.stream().allMatch(unpatched::whole)
                                ? "; it does on the base"
                                : "";
                results.add(TestResult.of(
                                name,
                                claim.kind() == Claim.Kind.ASSUME || blamed.isEmpty()
                                        ? Verdict.INCONCLUSIVE
                                        : Verdict.FAIL,
                                claim.text() + " does not hold" + (cases.isEmpty() ? "" : " for " + cases) + onBase)
                        .withSignature(
                                claim.text() + " in " + Path.of(test.name()).getFileName())
                        .withLocation(new TestResult.Location(test.name(), claim.line(), "Claim", List.of())));
            } else if (test.cases().stream().noneMatch(claim::covers)) {
                results.add(TestResult.of(name, Verdict.SKIP, claim.text() + " is about cases that were skipped"));
            } else if (test.cases().stream()
                    .filter(claim::covers)
                    .anyMatch(one -> claim.kind() == Claim.Kind.EXISTS
                            ? !tested.whole(one) && !claim.holds(answers(tested, one))
                            : !tested.whole(one))) {
                results.add(TestResult.of(
                        name, Verdict.INCONCLUSIVE, claim.text() + " cannot be judged: some runs have no outcome"));
            }
        }
        return results;
    }

    private List<Litmus.Case> breaking(Claim claim, Sweep sweep) {
        return test.cases().stream()
                .filter(claim::covers)
                .filter(one -> claim.kind() == Claim.Kind.ASSUME || asAssumed(one, sweep))
                .filter(one ->
                        !claim.holds(answers(sweep, one)) && (claim.kind() != Claim.Kind.EXISTS || sweep.whole(one)))
                .toList();
    }

    private boolean asAssumed(Litmus.Case one, Sweep sweep) {
        return test.claims().stream()
                .filter(claim -> claim.kind() == Claim.Kind.ASSUME && claim.covers(one))
                .allMatch(claim -> claim.holds(answers(sweep, one)));
    }

    /** The calls with the facts that all outcomes share, and then a row with the other facts for each outcome. */
    public List<String> lines() {
        Map<Key, List<Litmus.Case>> rows = rows();
        List<Answer> all = rows.keySet().stream().map(Key::answer).toList();
        List<String> lines = new ArrayList<>();
        List<List<String>> varying = new ArrayList<>();
        List<Litmus.Case> failed = test.cases().stream()
                .filter(one -> sweeps().anyMatch(sweep -> sweep.failed(one) > 0))
                .toList();
        String always = failed.isEmpty() ? " -> always " : " -> in the runs that pass, ";
        for (int i = 0; i < test.calls().size() && !all.isEmpty(); i++) {
            int call = i;
            List<String> facts = all.stream()
                    .<String>flatMap(one -> one.calls().get(call).keySet().stream())
                    .distinct()
                    .toList();
            varying.add(facts.stream()
                    .filter(fact -> all.stream()
                                    .map(one -> one.values(call, fact))
                                    .distinct()
                                    .count()
                            > 1)
                    .toList());
            String shared = facts.stream()
                    .filter(fact -> !varying.get(call).contains(fact))
                    .map(fact -> text(all.get(0), call, fact))
                    .filter(text ->
                            !USUAL.contains(text) && !text.startsWith("!") && !text.endsWith("=" + Answer.NOTHING))
                    .collect(Collectors.joining(" "));
            if (!shared.isEmpty() || !varying.get(call).isEmpty()) {
                lines.addAll(Wrap.words(
                        "  " + test.labels().get(call) + ": ",
                        test.calls().get(call) + (shared.isEmpty() ? "" : always + shared)));
            }
        }
        lines.add((base == null ? "    runs" : "    base   patch") + "  outcome");
        rows.forEach((key, cases) -> {
            String counts = counts(
                    cases,
                    (sweep, one) -> Stream.ofNullable(sweep.rows(one).get(key.answer))
                            .mapToLong(Sweep.Row::count)
                            .sum());
            StringJoiner text =
                    new StringJoiner(" ").setEmptyValue(lines.size() > 1 ? "as above" : "every call succeeds");
            IntStream.range(0, varying.size())
                    .forEach(call -> varying.get(call)
                            .forEach(fact -> text.add(test.labels().get(call) + ":" + text(key.answer, call, fact))));
            lines.addAll(Wrap.words(counts, text + naming(cases) + (key.only.isEmpty() ? "" : " (" + key.only + ")")));
        });
        if (!failed.isEmpty()) {
            lines.addAll(Wrap.words(counts(failed, Sweep::failed), "FAILED" + naming(failed)));
        }
        return rows.isEmpty() && failed.isEmpty() ? List.of() : lines;
    }

    private String counts(List<Litmus.Case> cases, ToLongBiFunction<Sweep, Litmus.Case> runs) {
        return sweeps().map(sweep -> cases.stream()
                        .mapToLong(one -> runs.applyAsLong(sweep, one))
                        .sum())
                .map(sum -> String.format(Locale.ROOT, "%,8d", sum))
                .collect(Collectors.joining("", "", "  "));
    }

    private String naming(List<Litmus.Case> cases) {
        return cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
    }

    private static String text(Answer answer, int call, String fact) {
        String values = Ranges.text(answer.values(call, fact));
        return values.equals(Answer.YES) ? fact : values.equals(Answer.NO) ? "!" + fact : fact + "=" + values;
    }
}
