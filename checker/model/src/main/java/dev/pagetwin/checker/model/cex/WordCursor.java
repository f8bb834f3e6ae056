package dev.pagetwin.checker.model.cex;

import java.util.List;

public final class WordCursor {
    private final Line line;
    private int position;

    WordCursor(Line line) {
        this.line = line;
    }

    /** The next word, which is empty at the end of the line. */
    public Word next() {
        int start = line.skipSpaces(position);
        int gap = line.text().indexOf(' ', start);
        position = gap < 0 ? line.text().length() : gap;
        return new Word(line, start, line.text().substring(start, position));
    }

    Word rest() {
        int start = line.skipSpaces(position);
        position = line.text().length();
        return line.endOfLine().offset() == start
                ? line.endOfLine()
                : new Word(line, start, line.text().substring(start));
    }

    /** The rest of the line, with runs of spaces collapsed. */
    public Word restAsPhrase() {
        Word rest = rest();
        return new Word(line, rest.offset(), rest.text().replaceAll(" +", " "));
    }

    public boolean hasMore() {
        return line.skipSpaces(position) < line.text().length();
    }

    boolean nextHasKey(String key) {
        return line.text().startsWith(key + "=", line.skipSpaces(position));
    }

    void requireEndOfLine() throws CexException {
        Word next = next();
        if (!next.isEndOfLine()) {
            throw next.unexpected("the end of the line");
        }
    }

    /**
     * The next word must be {@code key=value} for the key at {@code index}. The earlier keys serve to report a repeat.
     */
    Word nextValue(List<String> keys, int index) throws CexException {
        String key = keys.get(index);
        Word word = next();
        int equals = word.text().indexOf('=');
        String name = equals < 0 ? "" : word.text().substring(0, equals);
        if (!name.equals(key)) {
            boolean isRepeated = keys.subList(0, index).contains(name);
            throw isRepeated ? word.unexpected("a second " + name + "=", key + "=") : word.unexpected(key + "=");
        }
        return word.suffixFrom(equals + 1);
    }
}
