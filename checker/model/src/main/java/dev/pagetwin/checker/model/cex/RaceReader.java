package dev.pagetwin.checker.model.cex;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.op.compound.LockRace;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Race;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses {@code race=}, which says what another CPU does in the middle of a step:
 *
 * <ul>
 *   <li>{@code store:A:v1:write2}: process A stores to virtual page v1, just before the step writes that page's PTE for
 *       the second time. In place of {@code store}, the access may be {@code load} or {@code gup} (GUP-fast). In place
 *       of {@code write2}, {@code read2} counts reads of the PTE. {@link PteRace} has the exact rules.
 *   <li>{@code lock:1}: the step's first trylock finds its lock busy.
 * </ul>
 */
public final class RaceReader {
    /** The groups are the access, the process, the address, whether reads or writes are counted, and the count. */
    private static final Pattern PTE_RACE =
            Pattern.compile("(load|store|gup):([A-Z]):v?(0|[1-9][0-9]{0,5}):(read|write)([1-9][0-9]{0,6})");

    private static final Pattern LOCK_RACE = Pattern.compile("lock:([1-9][0-9]{0,6})");

    private RaceReader() {}

    /** @throws CexException if the word has neither form, or describes a race that this machine cannot have */
    public static Race read(Word word, Bounds bounds) throws CexException {
        Matcher lock = LOCK_RACE.matcher(word.text());
        if (lock.matches()) {
            return new LockRace(Integer.parseInt(group(lock, 1)));
        }
        Matcher parts = PTE_RACE.matcher(word.text());
        if (!parts.matches()) {
            throw word.unexpected("load, store or gup, a PTE and a moment, as in store:A:v1:write2; or lock:1");
        }
        int ptesPerContpteBlock = bounds.cont();
        if (ptesPerContpteBlock <= 1) {
            throw word.mistake("race= needs contpte; put cont= in the bounds");
        }
        int mm = group(parts, 2).charAt(0) - 'A';
        int va = Integer.parseInt(group(parts, 3));
        if (mm >= bounds.mms() || va >= bounds.vas()) {
            throw word.unexpected("a PTE up to " + MmId.of(bounds.mms() - 1) + ":" + Va.of(bounds.vas() - 1));
        }
        RacingAccess access = RacingAccess.valueOf(group(parts, 1).toUpperCase(Locale.ROOT));
        boolean isBeforeWrite = group(parts, 4).equals("write");
        int accessNumber = Integer.parseInt(group(parts, 5));
        return new PteRace(access, MmId.of(mm), Va.of(va), isBeforeWrite, accessNumber);
    }

    /** Never null, since the patterns have no optional group. */
    private static String group(Matcher parts, int number) {
        return String.valueOf(parts.group(number));
    }
}
