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
 * Finds the latest version of each patch in one thread of mails: {@code [PATCH v3 2/5]} replaces {@code [PATCH v2
 * 2/5]}.
 */
final class MailThread {
    /** Patches without a number take the positions from here on, in the thread's order. */
    private static final int AFTER_NUMBERED_PATCHES = 10_000;

    private final List<PatchMail> mails;
    private final SortedMap<Integer, PatchMail> chosen = new TreeMap<>();

    MailThread(List<PatchMail> mails) {
        this.mails = mails;
    }

    List<PatchMail> latestVersions(List<PatchMail> candidates) {
        List<PatchMail> withDiff = mails.stream().filter(candidates::contains).toList();
        // A diff in a reply is a reviewer's suggestion, unless the thread has diffs only in replies.
        boolean onlyReplies = withDiff.stream().allMatch(mail -> mail.subject().isReply());
        List<PatchMail> pending = withDiff.stream()
                .filter(mail -> onlyReplies || !mail.subject().isReply())
                .sorted(Comparator.comparing(PatchMail::date))
                .collect(Collectors.toCollection(ArrayList::new));
        while (!pending.isEmpty()) {
            SubjectLine first = pending.get(0).subject();
            // The total is 0 if the subject has no number.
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
     * A revision replaces all earlier patches if it is complete, has a cover letter, or has another total. Otherwise
     * the author has resent only some patches, and each replaces the one with its number.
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
     * A patch without a number replaces one with the same title, or else the nearest superseded one that it replies to.
     * Otherwise all patches of earlier revisions are dropped, and it goes to the end.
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

    private Optional<Integer> positionOfSupersededAncestor(PatchMail patch) {
        Optional<PatchMail> nearest = chosen.values().stream()
                .filter(mail -> supersedes(patch, mail) && patch.hasAncestor(mail))
                .min(Comparator.comparingInt(patch::distanceFrom));
        return nearest.flatMap(ancestor -> positionOf(ancestor::equals));
    }

    private static boolean supersedes(PatchMail patch, PatchMail other) {
        return patch.subject().revision().supersedes(other.subject().revision());
    }

    private Optional<Integer> positionOf(Predicate<PatchMail> test) {
        return chosen.entrySet().stream()
                .filter(entry -> test.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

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
