using ActorBroker.Client.Connectors;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ActorBroker.WebConsole.Tests.Browser;

/// <summary>Steps that the tests of the page Connectors share.</summary>
internal static class ConnectorPage
{
    extension(TestCluster cluster)
    {
        public ConnectorCatalog Catalog => new(cluster.Client);

        /// <param name="settings">Each as <c>name=value</c>.</param>
        public Task<ConnectorDescription> PutConnectorAsync(string name, string kind, params string[] settings) => cluster.Catalog.PutAsync(
            new(name, kind, settings.Select(each => each.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1])));

        public async Task<ConnectorDescription> ConnectorAsync(string name) => (await cluster.Catalog.ListAsync())[name];

        public Task WriteFileAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(cluster.Files, name), text);
    }

    extension(Tab tab)
    {
        public ILocator Card(string name) => tab.Page.Locator(".connector")
            .Filter(new() { Has = tab.Page.GetByRole(AriaRole.Heading, new() { Name = name, Exact = true }) });

        public Task SeeStateAsync(string name, string state) => Expect(tab.Card(name).Locator(".badge")).ToHaveTextAsync(state);

        public Task SeeFactAsync(string name, string fact, string value) =>
            Expect(tab.Card(name).Locator($"dt:text-is('{fact}') + dd")).ToHaveTextAsync(value);

        public Task SeeInDialogAsync(string text) => Expect(tab.Page.Locator("dialog[open]")).ToContainTextAsync(text);

        /// <summary>Presses a button of a connector's card, and waits for its dialog.</summary>
        public async Task OpenDialogAsync(string verb, string name)
        {
            await tab.PressAsync($"{verb} {name}");
            await Expect(tab.Page.Locator("dialog[open]")).ToBeVisibleAsync();
        }

        public async Task ControlAsync(string verb, string name)
        {
            await tab.OpenDialogAsync(verb, name);
            await tab.PressAsync(verb);
        }
    }
}
