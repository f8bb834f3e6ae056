package dev.pagetwin.spec.id;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The features in which arm64 CPUs differ for contpte.
 *
 * @param bbmLevel the level of FEAT_BBM, 0 to 3. Only at level 3 may a block be folded or unfolded without a flush. At
 *     level 2 that may raise a TLB conflict abort, which Linux does not handle. Source: the comment in
 *     {@code contpte_convert} of Linux 7.3
 * @param managesDirty whether hardware sets the access flag and the dirty state (FEAT_HAFDBS). If not, an access to an
 *     old PTE or a store to a clean one faults, and {@code ptep_set_access_flags} sets them
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Cpu(int bbmLevel, boolean managesDirty) {
    /** The level that Linux 7.3 calls BBML3. */
    public static final int BBM_WITHOUT_ABORTS = 3;

    /** The CPU of a profile that names none. */
    public static final Cpu DEFAULT = new Cpu(0, /* managesDirty= */ true);

    /** Every CPU, the default first. */
    public static final List<Cpu> ALL = Stream.of(true, false)
            .flatMap(managesDirty ->
                    IntStream.rangeClosed(0, BBM_WITHOUT_ABORTS).mapToObj(level -> new Cpu(level, managesDirty)))
            .toList();

    /**
     * The CPUs of level 0. A higher level only allows more, so these suffice for a design that does not ask for the
     * level.
     */
    public static final List<Cpu> STRICTEST =
            ALL.stream().filter(cpu -> cpu.bbmLevel == 0).toList();

    /** The name in files and presets, such as {@code bbml3} or {@code bbml0-no-dbm}. */
    public String text() {
        return "bbml" + bbmLevel + (managesDirty ? "" : "-no-dbm");
    }

    /** The CPU with this {@link #text}, or null. */
    public static @Nullable Cpu named(String text) {
        return ALL.stream().filter(cpu -> cpu.text().equals(text)).findFirst().orElse(null);
    }
}
