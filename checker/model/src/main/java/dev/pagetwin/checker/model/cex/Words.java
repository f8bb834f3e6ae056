package dev.pagetwin.checker.model.cex;

import java.util.List;

/** Reads a line word by word. */
public final class Words {
    private final Line line;
    private int at;

    Words(Line line) {
        this.line = line;
    }

    /** The next word, which is empty at the end of the line. */
    public Word next() {
        int start = line.skipSpaces(at);
        int gap = line.text().indexOf(' ', start);
        at = gap < 0 ? line.text().length() : gap;
        return new Word(line, start, line.text().substring(start, at));
    }

    /** The rest of the line, unmodified. */
    Word rest() {
        int start = line.skipSpaces(at);
        at = line.text().length();
        return line.end().at() == start
                ? line.end()
                : new Word(line, start, line.text().substring(start));
    }

    /** The rest of the line, with runs of spaces collapsed. */
    public Word phrase() {
        Word rest = rest();
        return new Word(line, rest.at(), rest.text().replaceAll(" +", " "));
    }

    /** Whether another word is left. */
    public boolean hasMore() {
        return line.skipSpaces(at) < line.text().length();
    }

    /** Whether the next word gives this key a value. */
    boolean hasKey(String key) {
        return line.text().startsWith(key + "=", line.skipSpaces(at));
    }

    /** Requires the end of the line. */
    void end() throws CexException {
        Word next = next();
        if (!next.isEnd()) {
            throw next.unexpected("the end of the line");
        }
    }

    /**
     * Reads the next word, which must be {@code key=value} for the key at {@code index}, and returns the value.
     *
     * @param keys all keys of the line in their order, so that an error can say that an earlier one is repeated
     */
    Word value(List<String> keys, int index) throws CexException {
        String key = keys.get(index);
        Word word = next();
        int equals = word.text().indexOf('=');
        String name = equals < 0 ? "" : word.text().substring(0, equals);
        if (!name.equals(key)) {
            boolean again = keys.subList(0, index).contains(name);
            throw again ? word.unexpected("a second " + name + "=", key + "=") : word.unexpected(key + "=");
        }
        return word.from(equals + 1);
    }
}
