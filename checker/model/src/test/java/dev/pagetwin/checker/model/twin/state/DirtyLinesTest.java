package dev.pagetwin.checker.model.twin.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.TagRegion;
import java.util.List;
import org.junit.jupiter.api.Test;

class DirtyLinesTest {
    @Test
    void aWriteDirtiesAllOfItsBlockAndNoOther() {
        DirtyLines lines =
                new DirtyLines(new Geometry(1, 1, 32, 1, 1, 0, 0, 1, 1, List.of(new TagRegion(2, 16, 20, 6, 3, 3))));
        lines.cleanData(20);
        lines.cleanData(23);
        lines.dataWritten(22);
        assertThat(lines.hasDirtyData(20)).isTrue();
        assertThat(lines.hasDirtyData(23)).isFalse();
        for (int pfn = 2; pfn < 18; pfn++) {
            lines.tagsWritten(pfn);
            assertThat(lines.firstWithDirtyTags(20)).isEqualTo(pfn < 11 ? pfn : Ids.NO_PFN);
            assertThat(lines.firstWithDirtyTags(23)).isEqualTo(pfn < 11 ? Ids.NO_PFN : pfn);
            lines.cleanTags(pfn);
        }
    }
}
