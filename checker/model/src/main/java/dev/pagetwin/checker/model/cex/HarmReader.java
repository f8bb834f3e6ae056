package dev.pagetwin.checker.model.cex;

import dev.pagetwin.checker.model.harm.Harm;
import dev.pagetwin.checker.model.harm.StoreHistory;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns the sentence in the {@code harm} field of a counterexample file back into the {@link Harm} that wrote it. A
 * harm is the effect of a bug that a program would see. {@link CexParser} passes the sentence, which has one of three
 * forms: a wrong read ("A reads wrong tags at v0"), a leak of tags, or any other event with an optional consequence.
 */
public final class HarmReader {
    /** Matches "A reads wrong tags at v0". The groups are the process, what it reads, and the virtual page. */
    private static final Pattern WRONG_READ =
            Pattern.compile("([A-Z]) reads wrong (tags|data) at v(0|[1-9][0-9]{0,3})");

    /** A process is named by a single capital letter. */
    private static final Pattern PROCESS = Pattern.compile("\\b[A-Z]\\b");

    private HarmReader() {}

    /** Returns the harm that violates this property, and that prints as the sentence {@code words}. */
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

    /**
     * Splits a sentence into the event and its consequence, and splits the event at the first process that it names.
     */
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
