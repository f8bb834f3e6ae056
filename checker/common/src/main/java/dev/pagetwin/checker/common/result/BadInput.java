package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.text.Suggestion;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Invalid user input: exit code 2. Each message is one line that begins with the location. For a wrong value it says
 * "found X, expected Y". For anything else, such as a missing file or options that conflict, it states the problem and
 * what to do.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public class BadInput extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String[] lines;

    public BadInput(String line) {
        this(List.of(line));
    }

    public BadInput(List<String> lines) {
        super(String.join("\n", lines));
        this.lines = lines.stream().toArray(String[]::new);
    }

    /** An unknown name, with a suggestion and the command that lists valid names. */
    public static BadInput unknown(String where, String found, String expected, List<String> names, String list) {
        String near = Suggestion.closestName(found, names);
        String guess = near == null ? "" : "did you mean " + near + "? ";
        return new BadInput(
                where + ": found '" + found + "', expected " + expected + "; " + guess + "see pagetwin " + list);
    }

    public List<String> lines() {
        return List.of(lines);
    }
}
