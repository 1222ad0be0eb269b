namespace ActorBroker;

/// <summary>The result of a method that dispatches over a closed hierarchy, and has nothing else to return.</summary>
/// <remarks>The compiler does not check that a switch statement is exhaustive, but it checks that every path returns a value. So such a
/// method ends with a switch that returns from each case, null included, and has no default. A missing case is then error CS0161.</remarks>
internal enum Handled
{
    Yes,
}
