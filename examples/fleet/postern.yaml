# Three clusters in two environments. `postern init` writes this file for a real project, with its keys and the
# address of its function.
store: store
channel: stable
policies: [policies]
url: https://postern.example.com

clusters:
  dev: {labels: {env: dev}}
  prod-eu: {labels: {env: prod}}
  prod-us: {labels: {env: prod}}
