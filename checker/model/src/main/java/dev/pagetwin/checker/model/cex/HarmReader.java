package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.harm.StoreHistory;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns the sentence in a {@code harm} field back into the {@link Harm} that wrote it. */
public final class HarmReader {
    /** The groups are the process, what it reads, and the virtual page. */
    private static final Pattern WRONG_READ =
            Pattern.compile("([A-Z]) reads wrong (tags|data) at v(0|[1-9][0-9]{0,3})");

    private static final Pattern PROCESS = Pattern.compile("\\b[A-Z]\\b");

    private HarmReader() {}

    public static Harm read(String property, String words) {
        Matcher read = WRONG_READ.matcher(words);
        int page = read.matches() ? Integer.parseInt(String.valueOf(read.group(3))) : Va.MAX;
        if (page < Va.MAX) {
            StoreHistory.Kind kind = "tags".equals(read.group(2)) ? StoreHistory.Kind.TAGS : StoreHistory.Kind.DATA;

            return new Harm.WrongRead(property, kind, process(words.charAt(0)), Va.of(page));
        }
        if (words.startsWith(Harm.LeakedTags.PREFIX)) {
            return new Harm.LeakedTags(property, words.substring(Harm.LeakedTags.PREFIX.length()));
        }
        return readEvent(property, words);
    }

    private static Harm readEvent(String property, String words) {
        String[] eventAndConsequence = words.split(Harm.Event.CONSEQUENCE_SEPARATOR, 2);
        String event = eventAndConsequence[0];
        String consequence = eventAndConsequence.length == 1 ? "" : eventAndConsequence[1];
        Matcher letter = PROCESS.matcher(event);
        if (!letter.find()) {
            return new Harm.Event(property, event, null, "", consequence);
        }
        MmId process = process(event.charAt(letter.start()));
        return new Harm.Event(
                property, event.substring(0, letter.start()), process, event.substring(letter.end()), consequence);
    }

    private static MmId process(char letter) {
        return MmId.of(letter - 'A');
    }
}
