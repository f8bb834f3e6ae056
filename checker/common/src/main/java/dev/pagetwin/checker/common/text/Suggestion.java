package dev.pagetwin.checker.common.text;

import java.util.Comparator;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

public final class Suggestion {
    private Suggestion() {}

    /** Prefers a name that begins with the word. Null if no name is similar. */
    public static @Nullable String closestName(String word, List<String> names) {
        String completed = closestOf(
                word, names.stream().filter(name -> name.startsWith(word)).toList());
        return completed == null ? closestOf(word, names) : completed;
    }

    /** The name with the smallest edit distance; if none is close, one that contains the word; else null. */
    private static @Nullable String closestOf(String word, List<String> names) {
        String closest = null;
        int distanceToBeat = Math.max(2, word.length() / 2) + 1;
        for (String name : names) {
            int distance = editDistance(word, name);
            if (distance < distanceToBeat) {
                distanceToBeat = distance;
                closest = name;
            }
        }
        if (closest != null) {
            return closest;
        }
        if (word.length() <= 2) {
            // So short a word is a part of too many names.
            return null;
        }
        return names.stream()
                .filter(name -> name.contains(word))
                .min(Comparator.comparing(name -> name.indexOf(word)))
                .orElse(null);
    }

    /** The Levenshtein distance, computed with one row of the usual table. */
    private static int editDistance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[b.length()];
    }
}
