package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.Profile.Claim;
import dev.pagetwin.spec.Profile.Device;
import dev.pagetwin.spec.Profile.SaveAt;
import dev.pagetwin.spec.id.Cpu;
import java.util.List;

/**
 * Parses a {@code profile} line:
 *
 * <pre>
 * profile  save=writeback slotcache=on device=sync
 * </pre>
 *
 * <p>The keys {@code scrub}, {@code claim} and {@code cpu} may follow. They are left out at their defaults.
 */
public final class ProfileReader {
    /** In the order in which they must come. */
    public static final List<String> KEYS = List.of("save", "slotcache", "device", "scrub", "claim", "cpu");

    private ProfileReader() {}

    /**
     * The caller has read the word "profile".
     *
     * @throws CexException if a setting is missing or malformed
     */
    public static Profile read(WordCursor words) throws CexException {
        SaveAt save = CexFieldReader.parseChoice(nextValue(words, "save"), SaveAt.values(), ValueText::text);
        boolean hasSlotCache = readSlotCache(words);
        Device device = CexFieldReader.parseChoice(nextValue(words, "device"), Device.values(), ValueText::text);
        boolean scrubs = readScrub(words);
        Claim claim = readClaim(words);
        Cpu cpu = readCpu(words);
        words.requireEndOfLine();
        return new Profile(save, hasSlotCache, device, scrubs, claim, cpu);
    }

    private static boolean readSlotCache(WordCursor words) throws CexException {
        Word value = nextValue(words, "slotcache");
        if (!value.is("on") && !value.is("off")) {
            throw value.unexpected("on or off");
        }
        return value.is("on");
    }

    private static boolean readScrub(WordCursor words) throws CexException {
        if (!words.nextHasKey("scrub")) {
            return false;
        }
        Word value = nextValue(words, "scrub");
        if (!value.is("on")) {
            throw value.unexpected("on");
        }
        return true;
    }

    private static Claim readClaim(WordCursor words) throws CexException {
        if (!words.hasMore() || words.nextHasKey("cpu")) {
            return Claim.ON_DEMAND;
        }
        // Any other word must be claim=, and nextValue() reports an error if it is not.
        Claim[] nonDefaultClaims = {Claim.WHEN_TAGGED, Claim.ALWAYS};
        return CexFieldReader.parseChoice(nextValue(words, "claim"), nonDefaultClaims, ValueText::text);
    }

    private static Cpu readCpu(WordCursor words) throws CexException {
        if (!words.nextHasKey("cpu")) {
            return Cpu.DEFAULT;
        }
        return CexFieldReader.parseChoice(nextValue(words, "cpu"), Cpu.ALL.toArray(Cpu[]::new), Cpu::text);
    }

    private static Word nextValue(WordCursor words, String key) throws CexException {
        return words.nextValue(KEYS, KEYS.indexOf(key));
    }
}
