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
            // The word is input of any length, and the table has a row for each of its characters.
            boolean isTooLong = word.length() - name.length() >= distanceToBeat;
            int distance = isTooLong ? distanceToBeat : editDistance(word, name);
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

    /** The optimal string alignment distance: as Levenshtein's, but a swap of two neighbours is one edit. */
    private static int editDistance(String a, String b) {
        int[][] distance = new int[a.length() + 1][b.length() + 1];
        for (int i = 0; i <= a.length(); i++) {
            for (int j = 0; j <= b.length(); j++) {
                if (i == 0 || j == 0) {
                    distance[i][j] = i + j;
                    continue;
                }
                int replaced = distance[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                int best = Math.min(replaced, Math.min(distance[i - 1][j], distance[i][j - 1]) + 1);
                boolean isSwap =
                        i > 1 && j > 1 && a.charAt(i - 1) == b.charAt(j - 2) && a.charAt(i - 2) == b.charAt(j - 1);
                distance[i][j] = isSwap ? Math.min(best, distance[i - 2][j - 2] + 1) : best;
            }
        }
        return distance[a.length()][b.length()];
    }
}
