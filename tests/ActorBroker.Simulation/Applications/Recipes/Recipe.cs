namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>A first program of the manual, which sets no option that it can do without.</summary>
internal enum Recipe
{
    /// <summary><c>await foreach</c> in a group.</summary>
    Consumer,
    Transform,

    /// <summary><c>ProcessAsync</c> with retries.</summary>
    Process,

    /// <summary>A <c>StrictCommittableSource</c> whose stream reorders records.</summary>
    StrictSource,

    /// <summary>A <c>PlainSource</c> with a group, and an asynchronous stage.</summary>
    PlainSource,

    /// <summary>A share consumer's <c>ProcessAsync</c>.</summary>
    Queue,
    ShareSource,

    /// <summary>A topology that counts each key's orders.</summary>
    Count,

    /// <summary>The same in tumbling windows, without a grace period.</summary>
    Window,

    /// <summary>A topology that joins orders with a table of users.</summary>
    TableJoin,

    /// <summary>A topology that joins orders with the users' events of about the same time.</summary>
    StreamJoin,
}

internal static class RecipeTraits
{
    public static bool IsJoin(this Recipe recipe) => recipe is Recipe.TableJoin or Recipe.StreamJoin;

    /// <summary>Whether its result is a topic, which is exactly once. The others call their dependency at least once.</summary>
    public static bool HasOutput(this Recipe recipe) => recipe is Recipe.Transform or Recipe.Count or Recipe.Window || recipe.IsJoin();

    public static bool HasDeadLetters(this Recipe recipe) => recipe is Recipe.Process or Recipe.Queue or Recipe.ShareSource;

    public static bool KeepsKeyOrder(this Recipe recipe) => recipe is Recipe.Consumer or Recipe.Process;

    /// <summary>Whether an exception of the dependency is meant to reach the application, which then starts again.</summary>
    public static bool EndsAtException(this Recipe recipe) => recipe is not (Recipe.Process or Recipe.Queue);
}
