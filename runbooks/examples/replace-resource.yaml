runbook: examples/replace-resource
title: Replace a resource with Terraform
description: |
  Shows the resource, and gives you the terminal for the plan and its question. Run `terraform init` in the folder first.
  For OpenTofu, write `tofu` in your copy.
risk: destructive
params:
  resource: { type: string, pattern: '[^-].*', example: "aws_instance.web[0]" }
  folder: { type: path, description: The folder of the configuration }
defaults: { hosts: controller, cwd: "{{params.folder}}" }

steps:
  - id: exists
    require:
      command: terraform state list
      parse: lines
      timeout: 1m
      that: params.resource in result.value
      message: the state has no resource {{params.resource}}
  - id: see
    look:
      workspace: terraform workspace show
      resource: terraform state show -no-color {{params.resource}}
  - id: warn
    note: Read the whole plan. It also has every other change that is pending in this folder.
  - id: replace
    run: terraform apply -replace={{params.resource}}
    terminal: true
