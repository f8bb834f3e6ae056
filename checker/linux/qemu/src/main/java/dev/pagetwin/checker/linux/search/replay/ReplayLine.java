package dev.pagetwin.checker.linux.search.replay;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Rebuilds a counterexample's replay command, which people paste into a shell. The file may come from anyone, so only
 * the options that select a kernel are kept, and unsafe values become placeholders such as {@code IMAGE}.
 */
final class ReplayLine {
    private static final String COMMAND = "pagetwin linux replay";

    /** Versions before 4.0 had no word "linux". */
    private static final Pattern RECORDED_START = Pattern.compile("pagetwin (linux )?replay ");

    /** The options with a value that are kept, each with the word that replaces an unsafe value. */
    private static final Map<String, String> PLACEHOLDERS = Map.of(
            "--kernel", "IMAGE",
            "--modules", "DIR",
            "--append", "WORDS",
            "--set", "PATH=VALUE",
            "--tree", "TREE",
            "--patch", "SERIES",
            "--config", "FILE");

    private static final String FILE_PLACEHOLDER = "FILE.cex";

    /** One word as the shell splits it, such as {@code 'a b'c}. */
    private static final Pattern SHELL_WORD = Pattern.compile("(?:'[^']*+'|\\\\.|\\S)++");

    private static final Pattern NEEDS_NO_QUOTES = Pattern.compile("[\\w./=+-]+");

    /** Safe within single quotes. A value must not begin like an option (dash) or a file of arguments (at sign). */
    private static final Pattern SAFE_VALUE = Pattern.compile("-|(?![-@])[\\p{L}\\p{N}_./=+,:@~^! -]+");

    private ReplayLine() {}

    static String sanitize(String recorded) {
        Deque<String> words = new ArrayDeque<>();
        Matcher start = RECORDED_START.matcher(recorded);
        if (start.lookingAt()) {
            words.addAll(shellWords(recorded.substring(start.end())));
        }
        // The last word is the counterexample's file, and the words before it are options.
        String file = words.isEmpty() ? "" : words.removeLast();
        List<String> command = new ArrayList<>(List.of(COMMAND));
        while (!words.isEmpty()) {
            // Before version 4.0, the tree's option was --linux.
            String option = words.removeFirst().replaceFirst("^--linux$", "--tree");
            String placeholder = PLACEHOLDERS.get(option);
            if (placeholder != null) {
                String value = words.isEmpty() ? "" : words.removeFirst();
                command.addAll(List.of(option, quoteOrReplace(value, placeholder)));
            } else if (option.equals("--debug") || option.equals("--lockdep")) {
                command.add(option);
            }
        }
        if (!command.contains("--kernel") && !command.contains("--tree")) {
            command.add("--kernel IMAGE");
        }
        // The name may still end in its closing quote.
        boolean isCexFile = file.matches(".*\\.cex'?");
        command.add(isCexFile ? quoteOrReplace(file, FILE_PLACEHOLDER) : FILE_PLACEHOLDER);
        return String.join(" ", command);
    }

    /** Returns a command that {@link #sanitize} made, with a placeholder for each absolute path on the host. */
    static String withoutHostPaths(String command) {
        List<String> words = new ArrayList<>(shellWords(command));
        for (int i = 1; i < words.size(); i++) {
            String option = words.get(i - 1);
            String placeholder = PLACEHOLDERS.get(option);
            // The path of --set is in the guest, so it stays.
            if (placeholder != null && !option.equals("--set") && words.get(i).matches("'?/.*")) {
                words.set(i, placeholder);
            }
        }
        return String.join(" ", words);
    }

    /** Returns the value after each occurrence of an option, in a command that {@link #sanitize} made. */
    static List<String> argumentsOf(String command, String option) {
        List<String> words = shellWords(command);
        return IntStream.range(1, words.size())
                .filter(i -> words.get(i - 1).equals(option))
                .mapToObj(i -> words.get(i).replace("'", ""))
                .toList();
    }

    private static List<String> shellWords(String text) {
        return SHELL_WORD.matcher(text).results().map(MatchResult::group).toList();
    }

    private static String quoteOrReplace(String word, String placeholder) {
        String value = word.matches("'.*'") ? word.substring(1, word.length() - 1) : word;
        if (!SAFE_VALUE.matcher(value).matches()) {
            return placeholder;
        }
        return NEEDS_NO_QUOTES.matcher(value).matches() ? value : "'" + value + "'";
    }
}
