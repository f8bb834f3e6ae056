package dev.pagetwin.spec.monitor;

import java.util.List;

/**
 * Why a hardware rule must hold, in the model and on a kernel. A rule that lacks a source or a harm fails nothing, and
 * only asks for review.
 *
 * <p>Functions and files are those of Linux 7.3 on arm64. The Arm ARM (DDI 0487) is cited as Linux's comments and
 * patches quote it.
 *
 * @param source where the rule is stated; empty if nowhere
 * @param subject the kind of place at which the rule is violated
 * @param harm the effect of a violation; empty if none is known. {@code {0}} stands for the subject, and {@code {1}}
 *     for its old content
 * @param consequence what may follow from the harm, such as "reclaim may discard it"; may be empty
 */
public record Rationale(String source, Subject subject, String harm, String consequence) {
    /** A kind of place, with the words for a particular one and for any one. */
    public enum Subject {
        ADDRESS("{0}", "the page"),
        PAGE("page {0}", "the page"),
        CONTPTE_BLOCK("the contpte block at {0}", "the contpte block"),
        TAG_BLOCK("block {0}", "the block");

        private final String withId;
        private final String withoutId;

        Subject(String withId, String withoutId) {
            this.withId = withId;
            this.withoutId = withoutId;
        }
    }

    Rationale(String source, Subject subject, String harm) {
        this(source, subject, harm, /* consequence= */ "");
    }

    Rationale(String source, String harm) {
        this(source, Subject.ADDRESS, harm);
    }

    public boolean justifiesFailure() {
        return !source.isEmpty() && !harm.isEmpty();
    }

    /** The harm of one violation, without the consequence. Here {@code {0}} stands for the id of the subject. */
    public String harmTemplate() {
        return harm.replace("{0}", subject.withId);
    }

    /** The harm and its consequence, without a location. */
    public String generalHarm() {
        String effect = harm.replace("{0}", subject.withoutId).replace("{1}", "the old content");
        return consequence.isEmpty() ? effect : effect + ", so " + consequence;
    }

    public List<String> lines() {
        return List.of(
                "harm: " + (harm.isEmpty() ? "none known" : generalHarm()),
                "source: " + (source.isEmpty() ? "none known" : source));
    }
}
