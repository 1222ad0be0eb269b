/* Shared by the models: a group of three voters, and options. */

#define N 3
#define MAJORITY 2
#define NONE N
#define APPOINTED 0

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define BIT(n) (1 << (n))
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))

/* Bounds and switches come from the environment, because compiling a verifier takes longer than most searches. Unset is 0. */
#define OPTION(name) c_code { name = getenv(#name) ? atoi(getenv(#name)) : 0; }

/* Asserts through a variable, so that the verifier's message names the property. */
#define CHECK(property, holds) property = (holds); assert(property)

/* A Promela `if` blocks unless it has an `else`. */
#define WHEN(condition) if :: (condition) ->
#define END :: else -> skip fi

inline start_processes() {
    run Replica(0); run Link(0, 1); run Link(0, 2);
    run Replica(1); run Link(1, 0); run Link(1, 2);
    run Replica(2); run Link(2, 0); run Link(2, 1)
}
