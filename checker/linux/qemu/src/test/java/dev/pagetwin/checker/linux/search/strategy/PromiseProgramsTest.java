package dev.pagetwin.checker.linux.search.strategy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.FakeSearch;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.triage.Bug;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PromiseProgramsTest {
    private static final String KEPT_MASK = "sets-bits 524272 on mte.state across=exec include=65534";

    private static FakeSearch check(String patched, String base) {
        return FakeSearch.of(patched, base).until(_ -> false).run(Strategy.REPLAY, new PromisePrograms(Promise.ALL));
    }

    private static List<String> blamed(FakeSearch search) {
        return search.bugs().stream()
                .filter(Bug::isNew)
                .map(bug -> bug.finding().failure().title())
                .toList();
    }

    @Test
    void aFailureNamesThePromiseAndDecodesTheValue() {
        assertThat(check(KEPT_MASK, "").blamed().failure().text())
                .startsWith(
                        "broken promise exec at call 1: got include mask 0xfffe, expected no settings. The promise: a new program");
    }

    @Test
    void threeBugsAreThreeFailuresHoweverManyProgramsTheyFail() {
        FakeSearch search =
                check(KEPT_MASK + "; sets-bits 2 on mte.state show=tco; sets-bits 1 on mte.pointer in=brk tag=9", "");
        assertThat(blamed(search))
                .containsExactlyInAnyOrder("broken promise exec", "broken promise tco", "broken promise no-aliases");
        assertThat(search.corpus.total().statistics().group(CounterGroup.BROKEN_PROMISE))
                .containsOnlyKeys("exec", "tco", "no-aliases", "inheritance");
    }

    @Test
    void aTaggedAddressIsAcceptedAndRefusedAsOnTheBase() {
        FakeSearch search = check("wrong-result on munlock va-tag=9", "wrong-result on uffd.move to-tag=9");
        assertThat(blamed(search))
                .containsExactly("EINVAL from munlock", "dropped refusal of a tagged address in uffd.move");
    }

    @Test
    void aNewCallMayAcceptATaggedAddress() {
        assertThat(check("", "wrong-result on madvise.guard-install").bugs()).isEmpty();
    }
}
