// A user's program: starts a host from appsettings.json, and prints the settings and their effects as JSON.
using System;
using System.Linq;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Protocol;

var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
var host = builder.Build();
await host.StartAsync();

var settings = host.Services.GetRequiredService<IOptions<ZooKeeperSettings>>().Value;
await using var client = host.Services.GetRequiredService<ZooKeeperClient>();
var identities = (await client.WhoAmIAsync()).Select(identity => identity.ToString()).Order();
await client.CreateAsync("/host", new byte[1], CreateMode.Ephemeral);
var (acl, _) = await client.GetAclAsync("/host");
await client.DeleteAsync("/host");
Console.WriteLine(JsonSerializer.Serialize(new { settings, identities, acl }));
await host.StopAsync();
