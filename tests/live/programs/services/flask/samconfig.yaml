version: 0.1
default:
  deploy:
    parameters: {stack_name: notes}
