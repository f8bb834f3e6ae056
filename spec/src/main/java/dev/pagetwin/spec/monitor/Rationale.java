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
 * @param harm the effect of a violation, with {@code {0}} for its address, page or block; empty if none is known
 */
public record Rationale(String source, String harm) {
    /** Whether a violation is a failure, and not just a request for review. */
    public boolean justifiesFailure() {
        return !source.isEmpty() && !harm.isEmpty();
    }

    /** The harm without its location. */
    public String generalHarm() {
        return harm.replace(" at {0}", "")
                .replaceAll("(page|block) \\{0}", "the $1")
                .replace("{1}", "the old content")
                .replace("{0}", "the page");
    }

    /** The harm and the source, as every report prints them. */
    public List<String> lines() {
        return List.of(
                "harm: " + (harm.isEmpty() ? "none known" : generalHarm()),
                "source: " + (source.isEmpty() ? "none known" : source));
    }
}
