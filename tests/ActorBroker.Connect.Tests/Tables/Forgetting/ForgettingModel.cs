namespace ActorBroker.Connect.Tests.Tables.Forgetting;

/// <summary>A record with a text that no other has.</summary>
/// <param name="User">Its key, or in a topic without keys its field <c>userId</c>.</param>
/// <param name="Day">The node's day on which it was written.</param>
internal sealed record Secret(string Topic, string User, string Text, int Day);

/// <summary>Which rows two tables must have, and which texts no file may have.</summary>
internal sealed class ForgettingModel
{
    /// <summary>Has no keys, and a table with a retention.</summary>
    public const string Clicks = "clicks";

    /// <summary>Is compacted.</summary>
    public const string People = "people";

    public const int RetentionDays = 30;

    private readonly List<Secret> _written = [];
    private readonly Dictionary<Secret, int> _removedOn = [];

    public int Day { get; private set; }

    public IEnumerable<string> RowsOf(string topic) => _written.Where(each => each.Topic == topic && !_removedOn.ContainsKey(each))
        .Select(each => each.Text).Order(StringComparer.Ordinal);

    /// <summary>The rows that were deleted, replaced or expired, and whose files have had more than one step of time to go.</summary>
    /// <param name="stepDays">One step lets the files be rewritten, and the next one expires their snapshots.</param>
    public IEnumerable<string> Overdue(int stepDays) =>
        _removedOn.Where(each => Day - each.Value >= 2 * stepDays).Select(each => each.Key.Text);

    public Secret Write(string topic, string user)
    {
        if (topic == People) Delete(user);
        _written.Add(new(topic, user, $"secret-{Guid.NewGuid():N}", Day));
        return _written[^1];
    }

    public void Delete(string user) => Remove(each => each.Topic == People && each.User == user);

    /// <summary>Whether an erasure is sure to find the user, because a row has it.</summary>
    public bool HasRow(string topic, string user) =>
        _written.Exists(each => each.Topic == topic && each.User == user && !_removedOn.ContainsKey(each));

    /// <returns>The texts that must now be in no file.</returns>
    public string[] Erase(string topic, string user)
    {
        Remove(each => each.Topic == topic && each.User == user);
        return [.. _written.Where(each => each.Topic == topic && each.User == user).Select(each => each.Text)];
    }

    public void Skip(int days)
    {
        Day += days;
        Remove(each => each.Topic == Clicks && Day - each.Day > RetentionDays);
    }

    private void Remove(Func<Secret, bool> isRemoved)
    {
        foreach (var secret in _written.Where(isRemoved)) _removedOn.TryAdd(secret, Day);
    }
}
