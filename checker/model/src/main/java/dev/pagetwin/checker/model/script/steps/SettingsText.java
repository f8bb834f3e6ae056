package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.cex.Line;
import dev.pagetwin.checker.model.cex.Word;
import dev.pagetwin.checker.model.cex.WordCursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

final class SettingsText {
    private SettingsText() {}

    static Map<String, String> parsePairs(String text) {
        Map<String, String> pairs = new HashMap<>();
        for (String pair : text.split(" ")) {
            int equals = pair.indexOf('=');
            pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return pairs;
    }

    /** If the parser refuses a value from the file, its error points into the file, not into this line. */
    static WordCursor lineWithDefaults(
            String file, List<String> keys, Map<String, Word> given, Map<String, String> defaults) {
        StringBuilder text = new StringBuilder();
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
