package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Takes apart and builds lines of settings such as {@code mms=2 vas=4}, for {@link StepSettings}. */
final class SettingsText {
    private SettingsText() {}

    /** The value of each key in the text. */
    static Map<String, String> parsePairs(String text) {
        Map<String, String> pairs = new HashMap<>();
        for (String pair : text.split(" ")) {
            int equals = pair.indexOf('=');
            pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return pairs;
    }

    /**
     * Builds a line for the parser, with {@code key=value} for each key that the user's file gives, or else that has a
     * default. If the parser refuses a value from the file, its error points into the file, not into this line.
     */
    static WordCursor lineWithDefaults(
            String file, List<String> keys, Map<String, Word> given, Map<String, String> defaults) {
        StringBuilder text = new StringBuilder();
        // A piece says from which line and column of the file the text at an offset of the new line has come.
        List<Line.Piece> pieces = new ArrayList<>();
        pieces.add(new Line.Piece(/* offset= */ 0, /* lineNumber= */ 1, /* charactersBefore= */ 0));
        for (String key : keys) {
            Word word = given.get(key);
            if (word != null) {
                int lineNumber = word.line().pieces().get(0).lineNumber();
                int charactersBeforeKey = word.offset() - (key + "=").length();
                pieces.add(new Line.Piece(text.length(), lineNumber, charactersBeforeKey));
            }
            String value = word == null ? defaults.get(key) : word.text();
            if (value != null) {
                text.append(key).append('=').append(value).append(' ');
            }
        }
        return new Line(file, text.toString(), pieces).words();
    }
}
