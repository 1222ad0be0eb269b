namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>One client program of the suite.</summary>
/// <param name="Install">The command that installs it, run as root in the top folder of the repository.</param>
/// <param name="IsHere">Checks whether it is installed. Called once.</param>
internal sealed record ClientProgram(string Name, string Install, Func<Task<bool>> IsHere)
{
    private readonly Lazy<Task<bool>> _isHere = new(IsHere);

    private static bool IsRequired => Environment.GetEnvironmentVariable(ClientPrograms.RequireVariable) == "1";

    public Task<bool> IsInstalledAsync() => _isHere.Value;

    /// <summary>Fails the calling test where clients are required, and the program is missing.</summary>
    public async Task<bool> IsPresentAsync()
    {
        if (!await _isHere.Value && IsRequired) await RequireAsync();
        return await _isHere.Value;
    }

    /// <summary>Skips the calling test, or fails it where clients are required, when the program is missing.</summary>
    public async Task RequireAsync()
    {
        if (await _isHere.Value) return;
        var message = $"{Name} is not installed. Install it with: {Install}";
        if (IsRequired) Assert.Fail(message);
        Skip.If(true, message);
    }
}
