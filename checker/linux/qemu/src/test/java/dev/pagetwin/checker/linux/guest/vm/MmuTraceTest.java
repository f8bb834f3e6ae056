package dev.pagetwin.checker.linux.guest.vm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.monitor.MmuEvent.Barrier;
import dev.pagetwin.spec.monitor.MmuEvent.Invalidated;
import org.junit.jupiter.api.Test;

/** Tests the decoding of the plugin's events. The instruction words come from GNU as. */
class MmuTraceTest {
    private static final int ANY = Invalidated.ANY;
    private static final long ALL = Long.MAX_VALUE;
    private static final long ASID = 5L << 48;
    private static final int VALE1IS = 0xd50883a0;
    private static final int RVAE1IS = 0xd5088220;

    @Test
    void aTlbiHasItsScope() {
        assertThat(Arm64Decoder.tlbi(0xd508831f /* vmalle1is */, 0, 12, 1))
                .isEqualTo(new Invalidated(ANY, 0, ALL, ANY, /* lastLevel= */ false, /* local= */ false, 1));
        assertThat(Arm64Decoder.tlbi(0xd5088740 /* aside1 */, ASID, 12, 0))
                .isEqualTo(new Invalidated(5, 0, ALL, ANY, /* lastLevel= */ false, /* local= */ true, 0));
        assertThat(Arm64Decoder.tlbi(0xd50881e0 /* vaale1os */, ASID | 9, 12, 0))
                .isEqualTo(new Invalidated(ANY, 9, 10, ANY, /* lastLevel= */ true, /* local= */ false, 0));
    }

    @Test
    void anAddressCountsPagesOf4KAndARangeThoseOfTheGranule() {
        assertThat(Arm64Decoder.tlbi(VALE1IS, ASID | 0b1010L << 44 | 8, 14, 0))
                .isEqualTo(new Invalidated(5, 2, 3, 2048, /* lastLevel= */ true, /* local= */ false, 0));
        long range = ASID | 0b10L << 46 | 1L << 44 | 2L << 39 | 3L << 37 | 8;
        assertThat(Arm64Decoder.tlbi(RVAE1IS, range, 14, 0))
                .isEqualTo(new Invalidated(5, 8, 8 + 3 * 64, 1, /* lastLevel= */ false, /* local= */ false, 0));
        assertThat(Arm64Decoder.tlbi(RVAE1IS, range, 12, 0).end())
                .as("another granule")
                .isZero();
    }

    @Test
    void aBarrierHasItsDomainAndType() {
        assertThat(Arm64Decoder.dsb(0xd5033a9f /* ishst */, 0))
                .isEqualTo(new Barrier(/* full= */ false, /* local= */ false, 0));
        assertThat(Arm64Decoder.dsb(0xd503379f /* nsh */, 0))
                .isEqualTo(new Barrier(/* full= */ true, /* local= */ true, 0));
        assertThat(Arm64Decoder.dsb(0xd5033f9f /* sy */, 1))
                .isEqualTo(new Barrier(/* full= */ true, /* local= */ false, 1));
    }

    @Test
    void aDescriptorDependsOnItsLevel() {
        assertThat(Arm64Decoder.descriptor(0x0078000043201fc7L, 12, 12))
                .isEqualTo(new Descriptor(
                        0x43201,
                        /* table= */ false,
                        /* contiguous= */ true,
                        /* tagged= */ true,
                        /* user= */ true,
                        /* executable= */ false,
                        /* writable= */ true,
                        /* dirty= */ false,
                        /* softwareDirty= */ false,
                        /* young= */ true,
                        /* special= */ false,
                        0x804 | 0x300 | 1));
        assertThat(Arm64Decoder.descriptor(0x43201003L, 12, 21).table()).isTrue();
        assertThat(Arm64Decoder.descriptor(0x43200001L, 12, 21).table()).isFalse();
        assertThat(Arm64Decoder.descriptor(0x43200001L, 12, 12)).isNull();
        assertThat(Arm64Decoder.descriptor(0x40000001L, 12, 39)).isNull();
        assertThat(Arm64Decoder.descriptor(0x43200002L, 12, 12)).isNull();
    }
}
