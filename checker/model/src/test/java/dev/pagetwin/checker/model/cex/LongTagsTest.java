package dev.pagetwin.checker.model.cex;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongTagsTest {
    private static Divergence divergence(String spec, String impl) {
        return new Divergence(
                FailureClass.INVARIANT, 3, List.of(new Difference("page p0 / tags", spec, impl)), List.of());
    }

    @Test
    void namesTheFirstDifferingGranule() {
        Divergence raw = divergence("0".repeat(200) + "a7" + "0".repeat(54), "0".repeat(256));
        assertEquals(
                "at step 3: page p0 should read tag a in granule 200, reads 0 (2 of 256 granules differ)", raw.words());
        assertTrue(raw.summary().endsWith("spec a in granule 200, impl 0 (2 of 256 granules differ)"));
        Divergence stored = DivergenceSanitiser.sanitise(raw);
        assertEquals(raw.tree(), stored.tree());
        assertEquals(stored, DivergenceSanitiser.sanitise(stored));
    }

    @Test
    void abbreviatesTruncatedValues() {
        Divergence stored = DivergenceSanitiser.sanitise(divergence("1".repeat(256), "0".repeat(256)));
        assertTrue(stored.differences().get(0).spec().endsWith("(256 characters, 04451000)"));
        assertTrue(stored.words().contains("tag 1 in granule 0, reads 0"));
        assertEquals(stored, DivergenceSanitiser.sanitise(stored));
    }

    @Test
    void aShortenedDifferenceStillKnowsOfAForeignTagInALaterGranule() {
        Divergence raw = divergence("1" + "0".repeat(255), "02" + "0".repeat(254));
        Difference stored = DivergenceSanitiser.sanitise(raw).differences().get(0);
        assertEquals("0 (2 of 256 granules differ)", stored.impl());
        assertTrue(stored.showsForeignValue());
    }

    @Test
    void keepsShortValues() {
        assertEquals(
                "at step 3: page p0 should read tag 0010, reads 0000",
                DivergenceSanitiser.sanitise(divergence("0010", "0000")).words());
    }
}
