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
 * <p>The patches are taken in the order of their dates. Each takes a <em>slot</em> in the series, and replaces the
 * older version in that slot. For example, {@code [PATCH v3 2/5]} takes slot 2, and so replaces {@code [PATCH v2 2/5]}.
 */
final class MailThread {
    /** A patch without a number gets this slot plus its index in the thread, and so comes after all others. */
    private static final int FIRST_UNNUMBERED_SLOT = 10_000;

    /** The mails of this thread, in the order of the input. */
    private final List<PatchMail> mails;
    /** The latest version of each patch so far, by its slot in the series. */
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    /** Goes through this thread's patches by date, and returns the latest version of each patch. */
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
     * Adds the numbered patches of one revision. If the revision has every number, or a cover letter, or a new total,
     * it is a new posting of the whole series, and replaces all earlier patches. Otherwise the author has resent only
     * some patches, and each of them replaces the earlier patch with the same number.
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
     *   <li>It replaces the chosen patch with the same title.
     *   <li>It replaces the nearest patch of an earlier revision that it replies to, directly or not.
     *   <li>It replaces all patches of earlier revisions, if there are any, and goes to the end of the series.
     * </ol>
     */
    private void takeSingle(PatchMail patch) {
        SubjectLine subject = patch.subject();
        Optional<Integer> slot = slotOf(mail -> mail.subject().title().equalsIgnoreCase(subject.title()))
                .or(() -> slotOfSupersededAncestor(patch));
        if (slot.isEmpty()) {
            chosen.values().removeIf(mail -> supersedes(patch, mail));
        }
        chosen.put(slot.orElse(FIRST_UNNUMBERED_SLOT + mails.indexOf(patch)), patch);
    }

    /** Returns the slot of the nearest patch of an earlier revision that a patch replies to, directly or not. */
    private Optional<Integer> slotOfSupersededAncestor(PatchMail patch) {
        Optional<PatchMail> nearest = chosen.values().stream()
                .filter(mail -> supersedes(patch, mail) && patch.hasAncestor(mail))
                .min(Comparator.comparingInt(patch::repliesFrom));
        return nearest.flatMap(ancestor -> slotOf(ancestor::equals));
    }

    private static boolean supersedes(PatchMail patch, PatchMail other) {
        return patch.subject().revision().supersedes(other.subject().revision());
    }

    /** Returns the slot of the first chosen patch that passes a test. */
    private Optional<Integer> slotOf(Predicate<PatchMail> test) {
        return chosen.entrySet().stream()
                .filter(entry -> test.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /**
     * Returns the numbers of the series, such as 2/5, for which no patch was chosen. A single patch is no series, and
     * lacks nothing.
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
