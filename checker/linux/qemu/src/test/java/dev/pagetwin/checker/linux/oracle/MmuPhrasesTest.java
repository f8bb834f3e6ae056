package dev.pagetwin.checker.linux.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.linux.oracle.MmuPhrases.TlbEntry;
import dev.pagetwin.spec.monitor.Descriptor;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class MmuPhrasesTest {
    /** The number of bits that {@link #pageEntry} reads. */
    private static final int ENTRY_BITS = 11;

    /** A saved report has only the phrases. Its reader must find the same stale translations by comparing them. */
    @Test
    void aTranslationIsStaleExactlyIfItsPhraseDiffersFromThatOfThePageTable() {
        List<Descriptor> withoutPage = new ArrayList<>(List.of(Descriptor.ofTable(0), Descriptor.ofTable(1)));
        withoutPage.add(null);
        for (int bits = 0; bits < 1 << ENTRY_BITS; bits++) {
            for (int flippedBit = 0; flippedBit < ENTRY_BITS; flippedBit++) {
                assertStaleIfPhraseDiffers(pageEntry(bits), pageEntry(bits ^ (1 << flippedBit)));
            }
        }
        for (Descriptor entry : withoutPage) {
            assertStaleIfPhraseDiffers(entry, pageEntry(0));
            assertStaleIfPhraseDiffers(pageEntry(0), entry);
            withoutPage.forEach(now -> assertStaleIfPhraseDiffers(entry, now));
        }
    }

    private static void assertStaleIfPhraseDiffers(Descriptor old, Descriptor now) {
        String table = MmuPhrases.describeEntry(now);
        for (TlbEntry held : MmuPhrases.describeTlb(old, now)) {
            assertThat(held.stale())
                    .as("%s replaced by %s", old, now)
                    .isEqualTo(!held.text().equals(table));
        }
    }

    /** Returns an entry that maps a page. Each bit of the number decides one component. */
    private static Descriptor pageEntry(int number) {
        BitSet bits = BitSet.valueOf(new long[] {number});
        return new Descriptor(
                /* frame= */ bits.get(0) ? 1 : 0,
                /* table= */ false,
                /* contiguous= */ bits.get(1),
                /* tagged= */ bits.get(2),
                /* user= */ bits.get(3),
                /* executable= */ bits.get(4),
                /* writable= */ bits.get(5),
                /* dirty= */ bits.get(6),
                /* softwareDirty= */ bits.get(7),
                /* young= */ bits.get(8),
                /* special= */ bits.get(9),
                /* attributes= */ bits.get(10) ? 1 : 0);
    }
}
