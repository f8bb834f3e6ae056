package dev.pagetwin.checker.linux.guest.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.guest.calls.CallRow.Condition;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CallTableTest {
    private static final String TABLE = Resource.text(CallTable.class, "calls.txt");
    private static final String CALLS =
            Resource.text(CallTable.class, "/executor/calls.h") + Resource.text(CallTable.class, "/executor/program.h");
    private static final String ACCESSES = Resource.text(CallTable.class, "/executor/access.h");

    /** An access is a case in access.h. Any other call is an advice, or a case of make_call. */
    private static List<CallType> withoutC(String calls, String accesses) {
        String makeCall = calls.substring(calls.indexOf("static long make_call("));
        return CallTable.rows().stream()
                .map(CallRow::type)
                .filter(type -> type != CallType.SETUP
                        && !calls.contains("[CALL_" + type + "] = MADV_")
                        && !(type.isMemoryAccess() ? accesses + makeCall : makeCall)
                                .contains("case CALL_" + type + ":"))
                .toList();
    }

    @Test
    void everyCallIsImplementedInC() {
        assertThat(withoutC(CALLS, ACCESSES)).isEmpty();
        assertThat(withoutC(CALLS.replace("CALL_MUNLOCK", ""), ACCESSES.replace("CALL_LDG", "")))
                .containsExactly(CallType.LDG, CallType.MUNLOCK);
    }

    @Test
    void rejectsARowWithoutARule() {
        assertThatThrownBy(() -> CallTable.parse(TABLE + "demo | | 1 | | does nothing\n"))
                .hasMessageContaining("found demo, expected a call");
    }

    @Test
    void rejectsARuleWithoutARow() {
        assertThatThrownBy(() -> CallTable.parse(TABLE.replace("\nmunlock ", "\n#")))
                .hasMessageContaining("expected munlock in row");
    }

    /** The executor compares with FIRST_INVISIBLE_CALL. */
    @Test
    void invisibleCallsComeLast() {
        assertThat(Stream.of(CallType.values()).map(CallType::isInvisibleToProcess))
                .isSorted();
    }

    @Test
    void everyFeatureThatIsNeededHasOneDefinedProbe() {
        assertThat(CallTable.features()).extracting(Feature::name).doesNotHaveDuplicates();
        TABLE.lines()
                .filter(line -> line.startsWith("  needs "))
                .forEach(line -> Feature.named(line.split("needs |\\|")[1].strip()));
        for (Feature feature : CallTable.features()) {
            Program probe = Program.parse(
                    new Capabilities("", 4096, Map.of(), /* countsSlabs= */ true).resolve(feature.probe()));
            assertThat(probe.withoutUndefinedCalls()).as(feature.name()).isEqualTo(probe);
        }
    }

    @Test
    void aCallNeedsTheFeaturesOfItsRow() {
        Feature guards = Feature.named("guard regions");
        Capabilities kernel = FakeSearch.without(FakeSearch.FEATURES, guards, "too old");
        assertThat(kernel.missingFeatureFor(Program.parse("setup; madvise.guard-remove")))
                .isSameAs(guards);
        assertThat(kernel.missingFeatureFor(Program.parse("setup; madvise.free")))
                .isNull();
    }

    @Test
    void theFirstMatchingCaseGivesTheWeight() {
        CallRow.Weight weight = CallRow.Weight.parse("unchecked+files:6 files:2");
        assertThat(weight.forConditions(Set.of(Condition.UNCHECKED, Condition.FILES)))
                .isEqualTo(6);
        assertThat(weight.forConditions(Set.of(Condition.FILES))).isEqualTo(2);
        assertThat(weight.forConditions(Set.of(Condition.UNCHECKED))).isZero();
    }
}
