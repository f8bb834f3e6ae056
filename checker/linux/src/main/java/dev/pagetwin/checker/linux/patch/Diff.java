package dev.pagetwin.checker.linux.patch;

import dev.pagetwin.checker.common.result.BadInput;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * The file headers and unified hunks of a text, without what stands between them. GNU patch would run an ed script that
 * it finds there, and its option {@code --unified} holds for the first file only.
 */
final class Diff {
    private static final String RANGES = "@@ -\\d{1,9}(,\\d{1,9})? \\+\\d{1,9}(,\\d{1,9})? @@";
    private static final String CONTEXT_HUNK = "\\*\\*\\* \\d+(,\\d+)? \\*\\*\\*\\*";
    private static final Pattern HUNK = Pattern.compile(RANGES);
    private static final Pattern START = Pattern.compile("(?md)^([ \t]*@@ -\\d|diff --git |" + CONTEXT_HUNK + ")");
    private static final Pattern GIT_HEADER = Pattern.compile(
            "(old|new|new file|deleted file) mode |(rename|copy) (from|to) |(dis)?similarity index |index ");
    private static final Pattern FILE_HEADER = Pattern.compile("Index: |diff |--- |\\+\\+\\+ ");
    private static final Pattern ED_COMMAND = Pattern.compile("\\d+(,\\d+)?[acdi][\\d,]*\\s*");
    private static final String QUOTED = "\"([^\"\\\\]|\\\\[0-3tn\"\\\\])*+\"";
    private static final Pattern WORD = Pattern.compile(QUOTED + "|\\S+");
    /** Only a name that ends in a tab may hold spaces. */
    private static final Pattern NAME = Pattern.compile(QUOTED + "|\\S[^\t]*(?=\t)|\\S+");

    private final String original;
    private final List<String> lines;
    private final StringBuilder text = new StringBuilder();
    private final Set<String> paths = new TreeSet<>();
    private final List<String> strays = new ArrayList<>();
    private boolean binary;
    private int at;

    private Diff(String original) {
        this.original = original;
        lines = new ArrayList<>(List.of(original.split("(?<=\n)")));
    }

    static boolean occursIn(String text) {
        return START.matcher(text).find();
    }

    /** @throws BadInput if a hunk is damaged, or is not in the unified format */
    static Diff parse(String text) {
        Diff diff = new Diff(text);
        diff.read();
        return diff;
    }

    /** What GNU patch may read; or, if {@link #binary()}, what git may read. */
    String text() {
        return binary ? original : text.toString();
    }

    boolean binary() {
        return binary;
    }

    /** Every path that a header names, without its first component. */
    Set<String> paths() {
        return paths;
    }

    /** Lines that look like a change and are none, as after a hunk whose header counts too few lines. */
    List<String> strays() {
        return strays;
    }

    private void read() {
        String oldFile = "";
        String newFile = "";
        while (at < lines.size()) {
            unindent();
            String line = peek();
            if (line.startsWith("diff --git ")) {
                oldFile = "";
                newFile = "";
                gitHeader();
            } else if (!newFile.isEmpty() && HUNK.matcher(line).lookingAt()) {
                file(oldFile, newFile);
                oldFile = "";
                newFile = "";
            } else {
                oldFile = line.startsWith("--- ") ? line : oldFile;
                newFile = line.startsWith("+++ ") ? line : newFile;
                skip(line);
            }
        }
    }

    /** GNU patch takes a diff that is indented as a whole, also between others that are not. */
    private void unindent() {
        String header = peek().stripLeading();
        String indent = peek().substring(0, peek().length() - header.length());
        if (!indent.isEmpty() && (header.startsWith("--- ") || header.startsWith("diff --git "))) {
            for (int i = at;
                    i < lines.size()
                            && (lines.get(i).startsWith(indent) || lines.get(i).isBlank());
                    i++) {
                lines.set(i, lines.get(i).replaceFirst("^" + indent, ""));
            }
        }
    }

    private void skip(String line) {
        if (line.strip().matches(CONTEXT_HUNK)
                || (at > 0
                        && ED_COMMAND.matcher(line).matches()
                        && FILE_HEADER.matcher(lines.get(at - 1)).lookingAt())) {
            throw new BadInput("found " + line.strip() + ", expected a hunk in the format of diff -u");
        }
        if (line.strip().startsWith("@@ -") || line.startsWith("Binary files ")) {
            strays.add(line.strip());
        }
        binary |= line.startsWith("GIT binary patch");
        at++;
    }

    private void gitHeader() {
        WORD.matcher(peek()).results().skip(2).map(MatchResult::group).forEach(this::name);
        do {
            text.append(lines.get(at++));
        } while (GIT_HEADER.matcher(peek()).lookingAt());
    }

    private void file(String oldFile, String newFile) {
        for (String header : List.of(oldFile, newFile)) {
            NAME.matcher(header.replaceFirst("^\\S+", ""))
                    .results()
                    .limit(1)
                    .map(MatchResult::group)
                    .forEach(this::name);
            text.append(header);
        }
        while (HUNK.matcher(peek()).lookingAt()) {
            hunk();
        }
        if (peek().startsWith("+") && !peek().startsWith("+++ ")) {
            strays.add(peek().strip());
        }
    }

    private void name(String word) {
        String name =
                word.matches(QUOTED) ? word.substring(1, word.length() - 1).translateEscapes() : word;
        if (name.contains("/") && !name.equals("/dev/null")) {
            paths.add(Git.utf8(name.replaceFirst("^[^/]*/+", "")));
        }
    }

    private void hunk() {
        String header = lines.get(at++);
        Series.Hunk ranges = Versions.hunk(header);
        int before = ranges.oldCount();
        int after = ranges.newCount();
        text.append(header);
        // At the end of the text, GNU patch decides whether only empty lines were cut off.
        while (at < lines.size() && (before > 0 || after > 0 || peek().startsWith("\\"))) {
            // Mailers and editors drop the space that starts a context line.
            String line = "\t\r\n".indexOf(peek().charAt(0)) < 0 ? peek() : " " + peek();
            char kind = line.charAt(0);
            before -= kind == ' ' || kind == '-' ? 1 : 0;
            after -= kind == ' ' || kind == '+' ? 1 : 0;
            if (" -+\\".indexOf(kind) < 0 || before < 0 || after < 0) {
                throw new BadInput("found " + line.strip() + ", expected a line of the hunk " + header.strip());
            }
            text.append(line);
            at++;
        }
    }

    private String peek() {
        return at < lines.size() ? lines.get(at) : "";
    }
}
