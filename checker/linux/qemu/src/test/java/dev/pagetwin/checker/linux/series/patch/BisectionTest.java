package dev.pagetwin.checker.linux.series.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.series.patch.Bisection.Hint;
import dev.pagetwin.checker.linux.series.patch.Bisection.Mark;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BisectionTest {
    private static final Map<Character, Mark> MARKS = Map.of('.', Mark.GOOD, 'x', Mark.BAD, '?', Mark.UNTESTABLE);

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            one patch        | x           | 1     | 0 | 1/1 subject
            right hint       | ......xxxxx | 7     | 2 | 7/11 subject
            first patch      | xxxxxxxxxxx | 1     | 1 | 1/11 subject
            last patch       | ..........x | 11    | 1 | 11/11 subject
            three suspects   | ........xxx | 2 5 9 | 3 | 9/11 subject
            no hint          | ......xxxxx |       | 4 | 7/11 subject
            hint too early   | ......xxxxx | 2     | 4 | 7/11 subject
            hint too late    | ..xxxxxxxxx | 9     | 5 | 3/11 subject
            reverted earlier | .xxxx...xxx | 9     | 2 | 9/11 subject
            broken elsewhere | ....?..xxxx |       | 5 | 8/11 subject
            broken before    | .?x         |       | 2 | one of 2 to 3 (the kernels between them could not be built or run)
            """)
    void findsThePatchWithFewBuilds(String name, String versions, String hinted, int builds, String answer) {
        Set<Integer> suspects = hinted == null
                ? Set.of()
                : Stream.of(hinted.split(" ")).map(Integer::valueOf).collect(Collectors.toSet());
        Bisection bisection = new Bisection(
                Collections.nCopies(versions.length(), new Series.Patch("subject", Overlay.NONE)),
                new Hint(suspects, "here"));
        for (int build = 0; build < builds; build++) {
            assertThat(bisection.culprit().text()).contains("not bisected");
            int version = bisection.nextVersionToTest().orElseThrow();
            bisection.mark(version, MARKS.get(versions.charAt(version - 1)));
        }
        assertThat(bisection.nextVersionToTest()).isEmpty();
        assertThat(bisection.culprit().text()).isEqualTo(answer);
    }
}
