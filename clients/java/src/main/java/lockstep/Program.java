package lockstep;

/** Finds the program lockstep. */
final class Program {
    private Program() {}

    /** Returns $LOCKSTEP, or the name to look for on the PATH. */
    static String find() {
        String named = System.getenv("LOCKSTEP");
        return named == null || named.isEmpty() ? "lockstep" : named;
    }
}
