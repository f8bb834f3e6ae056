package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A hash for each declaration of a translation unit, over its text and over how the names in it were declared. A
 * declaration with a new hash can give a new error or warning, even if it is dead code.
 */
public final class Fingerprints {
    private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

    private final @Nullable Fingerprints prefix;

    /** For each identifier that is declared after the prefix, a hash of how it was declared. */
    private final Map<String, Long> scope = new HashMap<>();

    private final Set<Long> hashes = new HashSet<>();

    private Fingerprints(@Nullable Fingerprints prefix) {
        this.prefix = prefix;
    }

    /** Returns the fingerprints of some code that follows {@code prefix}, or that stands alone if that is null. */
    public static Fingerprints of(@Nullable Fingerprints prefix, Preprocessed code) {
        Fingerprints fingerprints = new Fingerprints(prefix);
        code.declarations().forEach(fingerprints::declare);
        return fingerprints;
    }

    /** Returns the hashes that the base lacks. The compiler must see each of those declarations once. */
    public Set<Long> newSince(Fingerprints base) {
        Set<Long> added = new HashSet<>(hashes);
        added.removeAll(base.hashes);
        return added;
    }

    /**
     * Whether two prefixes declare the same names in the same way. Equal code after them then has equal fingerprints.
     */
    public boolean declaresSameAs(Fingerprints other) {
        return scope.equals(other.scope);
    }

    /** Records a declaration's fingerprint, and what it adds to the scope. */
    private void declare(Declaration declaration) {
        long fingerprint = declaration.text().hashCode();
        for (String name : declaration.mentions()) {
            long declared = lookUp(name);
            fingerprint += declared * name.hashCode();
            if (declared == 0 && declaration.isAlwaysLive()) {
                addToScope(name, "mentioned");
            }
        }
        hashes.add(fingerprint);
        for (String tag : declaration.declaredTags()) {
            if (lookUp("tag " + tag) == 0) {
                addToScope("tag " + tag, "declared");
                addToScope(tag, "declared");
            }
        }
        declaration.tags().forEach(tag -> addToScope(tag, "complete"));
        if (!declaration.isAlwaysLive()) {
            addToScope(declaration.name(), declaration.text().substring(0, declaration.headLength()));
        }
    }

    private void addToScope(String name, String definition) {
        scope.put(name, (lookUp(name) + definition.hashCode()) * HASH_MULTIPLIER);
    }

    private long lookUp(String name) {
        Long declared = scope.get(name);
        if (declared != null) {
            return declared;
        }
        return prefix == null ? 0 : prefix.lookUp(name);
    }
}
