package dev.pagetwin.checker.linux.series.reuse;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * How far the lines that one object uses have moved in the changed headers. An edit to a header shifts the inline
 * functions below it. An object that uses those keeps its code, but its debug information and its table of BUG and WARN
 * sites need the new numbers. {@link TranslationUnit} collects the shifts, and {@link #applyTo} corrects the object.
 */
public final class MovedLines {
    /** In {@code struct bug_entry}, a line of 16 bits follows the offset of the file's name. */
    private static final int BUG_LINE_OFFSET = Integer.BYTES;

    private record Place(String path, int line) {}

    private final ChangedHeaders headers;
    /** The distance that each line of the base has moved. */
    private final Map<Place, Integer> shifts = new HashMap<>();

    MovedLines(ChangedHeaders headers) {
        this.headers = headers;
    }

    /**
     * Records that a declaration now starts at the line {@code newFirst}.
     *
     * @throws MustCompile if it moved in a file that the series does not change, or parts of one line moved differently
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
            Integer earlier = shifts.put(new Place(old.file(), line), shift);
            if (earlier != null && earlier != shift) {
                throw new MustCompile(old.file() + ":" + line + " was split");
            }
        }
    }

    /** Returns the new number of a line. The file is named as in the object. */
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
     * Returns a copy of an ELF object with the new lines in its line table, its debug entries and its bug table.
     *
     * @throws MustCompile if the object has an unknown format, or no room for a larger number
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
        } catch (IndexOutOfBoundsException | BufferUnderflowException | IllegalArgumentException e) {
            throw new MustCompile("the object has an unknown format");
        }
    }

    private void renumberBugs(ElfObject object) throws MustCompile {
        ByteBuffer table = object.section("__bug_table");
        for (Map.Entry<Integer, String> file :
                object.stringReferences("__bug_table").entrySet()) {
            int offset = file.getKey() + BUG_LINE_OFFSET;
            table.putChar(offset, (char) newLineNumber(file.getValue(), table.getChar(offset)));
        }
    }
}
