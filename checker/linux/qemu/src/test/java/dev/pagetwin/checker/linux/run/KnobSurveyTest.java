package dev.pagetwin.checker.linux.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.coverage.Knob;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The searches for new knobs. Boot parameters need no guest for that. */
class KnobSurveyTest {
    private final KnobSurvey survey = new KnobSurvey(
            values -> {
                throw new AssertionError();
            },
            0);

    private static Knob parameter(String name, String... words) {
        return new Knob(
                Knob.Kind.BOOT_PARAMETER, name, "a.c", 1, /* writable= */ true, Set.of(), List.of(words), Set.of(), "");
    }

    private List<List<String>> searches(Stream<Knob> knobs) {
        return survey.searches(knobs.map(survey::choices).toList()).stream()
                .map(KnobValues::assignments)
                .toList();
    }

    @Test
    void eachNumberUpToASmallLimitIsTried() {
        assertThat(searches(Stream.of(parameter("mode", "3")))).hasToString("[[mode=1], [mode=2], [mode=3]]");
    }

    @Test
    void eachKnobIsOffWhileTheOtherIsOn() {
        assertThat(searches(Stream.of(parameter("a"), parameter("b", "off", "on"))))
                .hasToString("[[a=1, b=on], [a=0, b=on], [a=1, b=off]]");
    }

    @Test
    void manyKnobsShareFiveSearchesAndWhatIsLeftOutIsNamed() {
        List<Knob> knobs = IntStream.range(0, 30)
                .mapToObj(i -> parameter("k" + i, "never", "a", "b", "c", "d"))
                .toList();
        List<List<String>> searches = searches(knobs.stream());
        List<String> searched = searches.stream().flatMap(List::stream).toList();

        assertThat(searches).hasSize(5);
        assertThat(knobs)
                .extracting(knob -> survey.describe(knob, searched))
                .containsOnly("default unknown, searched with a, searched with b, searched with c, not searched with d,"
                        + " searched with never");
    }

    @Test
    void theReplayCommandHasOneAppend() {
        assertThat(new KnobValues(List.of(), List.of("c=1")).options("--tree t --append 'a b' --debug", "a b"))
                .isEqualTo("--tree t --debug --append 'a b c=1'");
    }
}
