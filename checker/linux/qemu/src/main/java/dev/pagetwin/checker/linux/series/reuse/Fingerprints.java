package dev.pagetwin.checker.linux.series.reuse;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds the declarations in which a change to headers could cause a new error or warning. Even an unused inline
 * function can stop compiling, for example when a prototype that it calls has changed.
 *
 * <p>The <em>fingerprint</em> of a declaration is a hash of its text, and of how each name in it was declared before. A
 * declaration whose fingerprint the base also has is known to compile. The others must be shown to the compiler.
 */
public final class Fingerprints {
    /** An odd number with well-mixed bits: 2^64 divided by the golden ratio. */
    private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

    private static final long UNDECLARED = 0;

    /** The fingerprints of the common headers that precede this code, or null. */
    private final @Nullable Fingerprints prefix;

    /** For each identifier that is declared after the prefix, a hash of how it was declared. */
    private final Map<String, Long> scope = new HashMap<>();

    /** The fingerprints of the declarations after the prefix. */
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
        for (String name : declaration.mentionedNames()) {
            long declared = hashOfDeclaration(name);
            fingerprint += declared * name.hashCode();
            // Definitions of types and variables are not parsed, so it is not known which names they declare. A name is
            // taken to be declared by the first such definition that mentions it.
            if (declared == UNDECLARED && declaration.isAlwaysLive()) {
                addToScope(name, "mentioned");
            }
        }
        hashes.add(fingerprint);
        // The key "tag NAME" records that a struct, union or enum was declared, so that only the first time counts.
        for (String tag : declaration.declaredTags()) {
            if (hashOfDeclaration("tag " + tag) == UNDECLARED) {
                addToScope("tag " + tag, "declared");
                addToScope(tag, "declared");
            }
        }
        declaration.definedTags().forEach(tag -> addToScope(tag, "complete"));
        // Users of a function depend on its signature, and not on its body.
        if (!declaration.isAlwaysLive()) {
            addToScope(declaration.nameIfRemovable(), declaration.text().substring(0, declaration.headLength()));
        }
    }

    /** Mixes one more fact about a name into its hash. */
    private void addToScope(String name, String definition) {
        scope.put(name, (hashOfDeclaration(name) + definition.hashCode()) * HASH_MULTIPLIER);
    }

    /** Returns the hash of how a name was declared so far, or {@link #UNDECLARED}. */
    private long hashOfDeclaration(String name) {
        Long declared = scope.get(name);
        if (declared != null) {
            return declared;
        }
        return prefix == null ? UNDECLARED : prefix.hashOfDeclaration(name);
    }
}
