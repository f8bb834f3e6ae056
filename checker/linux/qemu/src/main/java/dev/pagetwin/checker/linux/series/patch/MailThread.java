package dev.pagetwin.checker.linux.series.patch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds the latest version of each patch in one thread of mails, for {@link PatchSelection}.
 *
 * <p>An author may post a series several times. Each posting is a <em>revision</em>, which the tags in the subject
 * identify: RFC, v2, RESEND. This class goes through the patches by date. Each patch takes a position in the series,
 * and replaces the older patch there. For example, {@code [PATCH v3 2/5]} takes position 2, and so replaces {@code
 * [PATCH v2 2/5]}.
 */
final class MailThread {
    /**
     * A position beyond that of any numbered patch. Patches without a number go from here on, in the thread's order.
     */
    private static final int AFTER_NUMBERED_PATCHES = 10_000;

    /** The mails of this thread, in the order of the input. */
    private final List<PatchMail> mails;
    /** The latest version of each patch so far, by its position in the series. */
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    /**
     * Goes through this thread's patches by date, and returns the latest version of each patch.
     *
     * @param candidates the mails that have a diff to apply, from all threads
     */
    List<PatchMail> latestVersions(List<PatchMail> candidates) {
        List<PatchMail> withDiff = mails.stream().filter(candidates::contains).toList();
        // A diff in a reply is normally a reviewer's suggestion, and is left out. But if the thread has diffs only in
        // replies, those diffs are the patches.
        boolean onlyReplies = withDiff.stream().allMatch(mail -> mail.subject().isReply());
        List<PatchMail> pending = withDiff.stream()
                .filter(mail -> onlyReplies || !mail.subject().isReply())
                .sorted(Comparator.comparing(PatchMail::date))
                .collect(Collectors.toCollection(ArrayList::new));
        while (!pending.isEmpty()) {
            // Take the oldest patch. If it belongs to a numbered series, take the rest of its revision with it.
            SubjectLine first = pending.get(0).subject();
            // total() is the 5 in "[PATCH 2/5]", and 0 if the subject has no number.
            boolean isSinglePatch = first.total() <= 1;
            if (isSinglePatch) {
                takeSingle(pending.remove(0));
            } else {
                List<PatchMail> revision = pending.stream()
                        .filter(mail -> mail.subject().isInSameRevisionAs(first))
                        .toList();
                pending.removeAll(revision);
                takeNumbered(first, revision);
            }
        }
        return List.copyOf(chosen.values());
    }

    /**
     * Adds the numbered patches of one revision. The revision replaces all earlier patches if it is a new posting of
     * the whole series. Any of these signs shows that: it has all patches from 1/N to N/N, it has a cover letter, or
     * its N differs from that of the earlier patches. Otherwise the author has resent only some patches, and each of
     * them replaces the earlier patch with the same number.
     *
     * @param first the subject of the revision's oldest patch
     */
    private void takeNumbered(SubjectLine first, List<PatchMail> revision) {
        boolean hasEveryNumber = IntStream.rangeClosed(1, first.total())
                .allMatch(number ->
                        revision.stream().anyMatch(mail -> mail.subject().number() == number));
        boolean hasCoverLetter = mails.stream()
                .map(PatchMail::subject)
                .anyMatch(other -> other.isCoverLetter() && other.isInSameRevisionAs(first));
        boolean hasNewTotal =
                chosen.values().stream().noneMatch(mail -> mail.subject().total() == first.total());
        if (hasEveryNumber || hasCoverLetter || hasNewTotal) {
            chosen.clear();
        }
        revision.forEach(mail -> chosen.put(mail.subject().number(), mail));
    }

    /**
     * Adds a patch that is not part of a numbered series. The first rule that applies decides:
     *
     * <ol>
     *   <li>If a chosen patch has the same title, the new patch takes its position.
     *   <li>If the new patch replies, directly or not, to chosen patches of earlier revisions, it takes the position
     *       of the nearest of them.
     *   <li>Otherwise all patches of earlier revisions are dropped, and the new patch goes to the end of the series.
     * </ol>
     */
    private void takeSingle(PatchMail patch) {
        SubjectLine subject = patch.subject();
        Optional<Integer> position = positionOf(mail -> mail.subject().title().equalsIgnoreCase(subject.title()))
                .or(() -> positionOfSupersededAncestor(patch));
        if (position.isEmpty()) {
            chosen.values().removeIf(mail -> supersedes(patch, mail));
        }
        int endOfSeries = AFTER_NUMBERED_PATCHES + mails.indexOf(patch);
        chosen.put(position.orElse(endOfSeries), patch);
    }

    /** Returns the position that the second rule of {@link #takeSingle} gives, or empty if that rule does not apply. */
    private Optional<Integer> positionOfSupersededAncestor(PatchMail patch) {
        // The distance is 1 for the mail that the patch replies to, 2 for its parent.
        Optional<PatchMail> nearest = chosen.values().stream()
                .filter(mail -> supersedes(patch, mail) && patch.hasAncestor(mail))
                .min(Comparator.comparingInt(patch::distanceFrom));
        return nearest.flatMap(ancestor -> positionOf(ancestor::equals));
    }

    /** Whether {@code patch} is of a later revision than {@code other}: it has a higher v number, or follows an RFC. */
    private static boolean supersedes(PatchMail patch, PatchMail other) {
        return patch.subject().revision().supersedes(other.subject().revision());
    }

    /** Returns the position of the first chosen patch that passes a test. */
    private Optional<Integer> positionOf(Predicate<PatchMail> test) {
        return chosen.entrySet().stream()
                .filter(entry -> test.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /**
     * Returns the numbers, such as 2/5, of the series' patches that are missing from the thread. The list is empty if
     * the thread has only a single patch and not a series.
     */
    List<String> missingNumbers() {
        int total = chosen.values().stream()
                .mapToInt(mail -> mail.subject().total())
                .max()
                .orElse(0);
        return IntStream.rangeClosed(1, total)
                .filter(number -> total > 1 && !chosen.containsKey(number))
                .mapToObj(number -> number + "/" + total)
                .toList();
    }
}
