package dev.pagetwin.checker.linux.series.reuse;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Corrects the line numbers in a reused object. An edit to a header shifts the inline functions below it: their code
 * stays, but the debug information and the table of BUG and WARN sites need the new lines.
 */
public final class MovedLines {
    /** In {@code struct bug_entry}, the 16-bit line number directly follows the 4-byte pointer to the file's name. */
    private static final int BUG_LINE_OFFSET = Integer.BYTES;

    private record Place(String path, int line) {}

    private final ChangedHeaders headers;
    /** For each old line that {@link #add} has recorded, its new number minus its old number. */
    private final Map<Place, Integer> shifts = new HashMap<>();

    MovedLines(ChangedHeaders headers) {
        this.headers = headers;
    }

    /**
     * @throws MustCompile if the declaration has moved in a file that the patch does not change, or if it shares an old
     *     line with another declaration that has moved by a different distance
     */
    void add(Declaration.Lines old, int newFirst) throws MustCompile {
        int shift = newFirst - old.first();
        if (!headers.contains(old.file())) {
            if (shift != 0) {
                throw new MustCompile("lines move in the unchanged file " + old.file());
            }
            return;
        }
        for (int line = old.first(); line <= old.last(); line++) {
            Integer previousShift = shifts.put(new Place(old.file(), line), shift);
            if (previousShift != null && previousShift != shift) {
                throw new MustCompile(old.file() + ":" + line + " was split");
            }
        }
    }

    /** @throws MustCompile if the line is in a changed header, but in no declaration that was passed to {@link #add} */
    int newLineNumber(String file, int line) throws MustCompile {
        String path = headers.treePath(file);
        if (!headers.contains(path)) {
            return line;
        }
        Integer shift = shifts.get(new Place(path, line));
        if (shift == null) {
            throw new MustCompile("refers to " + path + ":" + line + ", which is in no live declaration");
        }
        return line + shift;
    }

    /**
     * @throws MustCompile if the object has an unknown format or no room for a new number, or if
     *     {@link #newLineNumber} throws it
     */
    public byte[] applyTo(byte[] contents) throws MustCompile {
        if (shifts.values().stream().allMatch(shift -> shift == 0)) {
            return contents.clone();
        }
        try {
            ElfObject object = new ElfObject(contents);
            if (object.hasSection("__bug_table")) {
                renumberBugs(object);
            }
            LineProgram program = LineProgram.read(object);
            if (object.hasSection(".debug_info")) {
                new DebugEntries(object, program.files(), this).renumber();
            }
            return program.renumber(this);
        } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException _) {
            throw new MustCompile("the object has an unknown format");
        }
    }

    private void renumberBugs(ElfObject object) throws MustCompile {
        ByteBuffer table = object.section("__bug_table");
        Map<Integer, String> fileNames = object.stringReferences("__bug_table");
        for (Map.Entry<Integer, String> fileName : fileNames.entrySet()) {
            int lineOffset = fileName.getKey() + BUG_LINE_OFFSET;
            int oldLine = table.getChar(lineOffset);
            table.putChar(lineOffset, (char) newLineNumber(fileName.getValue(), oldLine));
        }
    }
}
