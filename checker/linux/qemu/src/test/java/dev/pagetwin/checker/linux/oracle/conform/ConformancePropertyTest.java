package dev.pagetwin.checker.linux.oracle.conform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.check.DesignColumn;
import dev.pagetwin.checker.litmus.check.DesignVerdict;
import dev.pagetwin.checker.litmus.plan.PlanLimit;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.twin.Compare;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import net.jqwik.api.statistics.Statistics;

/**
 * Random sequential litmus tests on the model and on stock Linux. Each release may show only what the model allows for
 * it.
 */
@PropertyDefaults(
        shrinking = ShrinkingMode.FULL,
        edgeCases = EdgeCasesMode.NONE,
        afterFailure = AfterFailureMode.RANDOM_SEED)
class ConformancePropertyTest {
    /** The facts that a program sees without {@code observe}. */
    static final Set<String> VISIBLE = Set.of(RunOutcome.RESULT, RunOutcome.SIGNAL, "data", "tag");

    private static final Set<PlanLimit> BUGS_OF_LINUX =
            Set.of(PlanLimit.SPLIT_OF_PARTLY_TAGGED, PlanLimit.FREE_OF_SHARED_PAGE);

    private static final Map<String, StockColumn> KERNELS = new HashMap<>();

    @AfterContainer
    static void shutDown() {
        KERNELS.values().forEach(StockColumn::close);
        KERNELS.clear();
    }

    @Provide
    Arbitrary<RandomLitmus> tests() {
        return RandomLitmus.all();
    }

    /** A test with a PMD takes seconds on the model, so only the nightly run has those. */
    @Provide
    Arbitrary<RandomLitmus> smallTests() {
        return RandomLitmus.small();
    }

    /** No test of this seed reaches a bug of Linux: a kernel that fails a check fails the property. */
    @Property(seed = "1", tries = 60)
    @Tag("qemu")
    void linuxShowsOnlyWhatTheModelAllows(@ForAll("smallTests") RandomLitmus random) {
        Litmus test = random.parsed();
        DesignColumn model = runnable(test);
        Assume.that(!meetsBugOfLinux(model));
        for (String release : CaseResult.RELEASES) {
            List<RunOutcome> ofLinux = kernel(release).outcomes(test);
            assertThat(ofLinux)
                    .as("the outcomes of Linux %s, which must pass every check", release)
                    .hasSize(1);
            assertThat(differences(ofLinux.get(0), model, test, release))
                    .as("the facts in which Linux %s differs from the model", release)
                    .isEmpty();
        }
    }

    /**
     * A new seed each night. A test on which a kernel fails a check is only counted, since it may reach a security bug.
     * A difference in a visible fact is shrunk, and the others are held to their rates.
     */
    @Property(tries = 330)
    @Tag("nightly")
    void fewTestsDifferOrGetAWarning(@ForAll("tests") RandomLitmus random) {
        Litmus test = random.parsed();
        DesignColumn model = onModel(test);
        boolean isAnswered = !model.allowedOutcomes(test.cases().get(0), "").isEmpty();
        Statistics.label("too large for the model").collect(!isAnswered && isTooLarge(model));
        Assume.that(isAnswered);
        for (String release : CaseResult.RELEASES) {
            List<RunOutcome> ofLinux =
                    meetsBugOfLinux(model) ? List.of() : kernel(release).outcomes(test);
            Set<Fact> differences = ofLinux.isEmpty() ? Set.of() : differences(ofLinux.get(0), model, test, release);
            assertThat(differences).as("on Linux %s", release).noneMatch(fact -> VISIBLE.contains(fact.name()));
            Statistics.label("compared").collect(!ofLinux.isEmpty());
            Statistics.label("forbidden").collect(!differences.isEmpty());
        }
        Statistics.label("warning").collect(!model.limitsHidingFacts().isEmpty());
        Statistics.label("one outcome for each release, without readahead")
                .collect(hasOneOutcome(random.withoutReadahead()));

        requireShare("too large for the model", /* value= */ true, 5);
        requireShare("compared", /* value= */ false, 5);
        requireShare("forbidden", /* value= */ true, 1);
        requireShare("warning", /* value= */ true, 15);
        requireShare("one outcome for each release, without readahead", /* value= */ false, 20);
    }

    @Example
    void aWarningExcusesOnlyTheFactsThatItMakesUnknown() {
        Litmus test = Litmus.parse(
                "fallocate.litmus",
                "mmap map=shared\nstore data=1\nobserve\nmmap va=1 off=1 map=shared\nfallocate off=1\nload va=1\nobserve va=1");
        DesignColumn model = onModel(test);
        RunOutcome allowed = model.allowedOutcomes(test.cases().get(0), "6.12").get(0);
        assertThat(model.limitsHidingFacts()).isNotEmpty();

        assertThat(differences(withPageAbsent(allowed, /* call= */ 6), model, test, "6.12"))
                .isEmpty();
        assertThat(differences(withPageAbsent(allowed, /* call= */ 2), model, test, "6.12"))
                .extracting(Fact::name)
                .containsExactly("present");
    }

    private static RunOutcome withPageAbsent(RunOutcome outcome, int call) {
        Map<String, List<String>> facts = new HashMap<>(outcome.factsByCall().get(call));
        facts.put("present", List.of(RunOutcome.NO));
        List<Map<String, List<String>>> calls = new ArrayList<>(outcome.factsByCall());
        calls.set(call, facts);
        return new RunOutcome(calls);
    }

    /** A model that lacks the readahead of its kernel stands for any difference. */
    @Property(seed = "1", tries = 1000)
    @Tag("qemu")
    @AddLifecycleHook(ShrinksToAFewCalls.class)
    void aDifferenceIsShrunk(@ForAll("smallTests") RandomLitmus random) {
        Litmus blind = random.withoutReadahead().parsed();
        DesignColumn model = runnable(blind);
        Assume.that(!meetsBugOfLinux(model));
        for (RunOutcome outcome : kernel("6.12").outcomes(random.parsed())) {
            assertThat(differences(outcome, model, blind, "6.12")).isEmpty();
        }
    }

    private static void requireShare(String label, boolean value, double mostPerCent) {
        Statistics.label(label).coverage(shares -> shares.check(value).percentage(share -> share <= mostPerCent));
    }

    /** The reference's runs of a test. Discards a test that the model skips. */
    private static DesignColumn runnable(Litmus test) {
        DesignColumn model = onModel(test);
        Assume.that(!model.allowedOutcomes(test.cases().get(0), "").isEmpty());
        return model;
    }

    static DesignColumn onModel(Litmus test) {
        DesignColumn model = DesignColumn.run(test, Designs.reference(), Compare.STATE, Progress.NONE, Stop.NEVER);
        assertThat(model.failures()).isEmpty();
        return model;
    }

    private static boolean isTooLarge(DesignColumn model) {
        return new DesignVerdict(model)
                .resultOfTest(List.of())
                .message()
                .matches(".*(room for|a free folio|too many|runs of more than).*");
    }

    private static boolean meetsBugOfLinux(DesignColumn model) {
        return model.limitsHidingFacts().stream().map(ModelLimit::name).anyMatch(BUGS_OF_LINUX::contains);
    }

    private static StockColumn kernel(String release) {
        return KERNELS.computeIfAbsent(release, StockColumn::new);
    }

    private static Set<Fact> differences(RunOutcome ofLinux, DesignColumn model, Litmus test, String release) {
        return ofLinux.differencesFromClosest(model.allowedOutcomes(test.cases().get(0), release));
    }

    private static boolean hasOneOutcome(RandomLitmus random) {
        Litmus test = random.parsed();
        DesignColumn model = onModel(test);
        return CaseResult.RELEASES.stream()
                .allMatch(release ->
                        model.allowedOutcomes(test.cases().get(0), release).size() == 1);
    }

    /** The property must fail, and jqwik must shrink the failure. */
    static class ShrinksToAFewCalls implements AroundPropertyHook {
        @Override
        public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
            PropertyExecutionResult result = property.execute();
            assertThat(result.shrunkSample()).as("shrunk sample of %s", result).isPresent();
            RandomLitmus shrunk = (RandomLitmus)
                    result.shrunkSample().orElseThrow().parameters().get(0);
            assertThat(shrunk.calls()).as("%s", shrunk).hasSizeLessThanOrEqualTo(6);
            return result.mapToSuccessful();
        }
    }
}
