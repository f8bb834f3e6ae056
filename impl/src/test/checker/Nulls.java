package dev.pagetwin.impl.planted;

import org.eclipse.collections.api.map.primitive.MutableLongObjectMap;
import org.eclipse.collections.impl.map.mutable.primitive.IntObjectHashMap;
import org.eclipse.collections.impl.map.mutable.primitive.LongObjectHashMap;

/** The full build must reject each marked line: see .ci/planted. */
class Nulls {
    String unset;                           // error: initialization.field.uninitialized

    int length(java.util.Map<String, String> notes, String key) {
        return notes.get(key).length();     // error: dereference.of.nullable
    }

    int length(LongObjectHashMap<String> notes) {
        return notes.get(1).length();       // error: dereference.of.nullable
    }

    int length(MutableLongObjectMap<String> notes) {
        return notes.remove(1).length();    // error: dereference.of.nullable
    }

    int length(IntObjectHashMap<String> notes) {
        String note = notes.get(1);
        notes.removeKey(1).length();        // error: dereference.of.nullable
        return note == null ? 0 : note.length();
    }
}
